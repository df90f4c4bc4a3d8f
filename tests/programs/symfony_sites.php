<?php
// symfony_sites.php JOB: uses Symfony's tagged cache at the node that the Sentinel $SENTINEL names. The
// job "flush" invalidates the tag, "count" prints how many items are left, and any other saves some.

require 'Symfony/Component/Cache/autoload.php';

use Symfony\Component\Cache\Adapter\RedisAdapter;
use Symfony\Component\Cache\Adapter\RedisTagAwareAdapter;

const ITEM_COUNT = 300;
$job = $argv[1];
$url = 'redis:?host[' . getenv('SENTINEL') . ']&redis_sentinel=shop';
$cache = new RedisTagAwareAdapter(RedisAdapter::createConnection($url), 'shop');
if ($job === 'flush') {
    exit($cache->invalidateTags(['prices']) ? 0 : 1);
}
$count = 0;
foreach ($job === 'count' ? ['a', 'b'] : [$job] as $site) {
    for ($number = 0; $number < ITEM_COUNT; ++$number) {
        $item = $cache->getItem("$site$number");
        $count += $job === 'count' ? $item->isHit() : $cache->save($item->set(1)->tag('prices'));
    }
}
echo $count;
