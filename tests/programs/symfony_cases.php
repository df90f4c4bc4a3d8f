<?php
// symfony_cases.php URL CASE: uses Symfony's Lock or its tagged cache. It needs zend.assertions=1.

require 'Symfony/Component/Cache/autoload.php';
require 'Symfony/Component/Lock/autoload.php';

use Symfony\Component\Cache\Adapter\RedisTagAwareAdapter;
use Symfony\Component\Lock\LockFactory;
use Symfony\Component\Lock\Store\RedisStore;

function lock(Redis $redis): void
{
    $factory = new LockFactory(new RedisStore($redis));
    [$first, $second, $third] = array_map($factory->createLock(...), ['job', 'job', 'job']);
    assert($first->acquire());
    assert(!$second->acquire() && !$second->acquireRead());
    $first->refresh();
    assert($first->isAcquired() && !$second->isAcquired());
    $first->release();

    assert($first->acquireRead() && $second->acquireRead());
    $first->release();
    assert(!$third->acquire());
    $second->release();
    assert($third->acquire());
}

function tags(Redis $redis): void
{
    $cache = new RedisTagAwareAdapter($redis, 'shop');
    $items = ['tea' => ['drink', 'hot'], 'soup' => ['hot'], 'milk' => ['drink'], 'pie' => ['food']];
    $left = fn() => array_values(array_filter(array_keys($items), $cache->hasItem(...)));
    foreach ($items as $name => $tags) {
        assert($cache->save($cache->getItem($name)->set($name)->tag($tags)));
    }
    assert($cache->getItem('tea')->get() === 'tea');
    assert($cache->invalidateTags(['hot']) && $left() === ['milk', 'pie']);
    assert($cache->deleteItem('milk') && $left() === ['pie']);
    assert($cache->clear() && $left() === []);
}

[, $url, $case] = $argv;
$case(RedisTagAwareAdapter::createConnection($url));
