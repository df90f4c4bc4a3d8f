<?php
// count_php.php predis|sessions: counts through Predis, set up for Sentinel, or in a session behind
// HAProxy, and prints each number that it is given.

$password = getenv('REDIS_PASSWORD');

function count_with_predis(): int
{
    require_once 'Predis/autoload.php';
    // This version sends no password to a Sentinel.
    $access = ['scheme' => 'tls', 'timeout' => 1, 'read_write_timeout' => 1,
               'ssl' => ['local_cert' => 'app/tls.crt', 'local_pk' => 'app/tls.key']];
    $sentinels = array_map(fn ($host) => ['host' => $host, 'port' => 6379] + $access,
                           explode(',', getenv('NODES')));
    $options = ['replication' => 'sentinel', 'service' => 'shop', 'parameters' => $access];
    return (new Predis\Client($sentinels, $options))->incr('predis');
}

function count_in_session(string $password): int
{
    session_id('counter');
    session_start(['save_handler' => 'redis', 'use_cookies' => 0, 'cache_limiter' => '',
                   'save_path' => "tls://localhost:6379?auth=$password&timeout=5&read_timeout=5"]);
    $count = $_SESSION['count'] = ($_SESSION['count'] ?? 0) + 1;
    session_write_close();
    return $count;
}

// PHP only warns of a session that it cannot read or save. Predis deals with its own warnings.
set_error_handler(
    fn ($level, $text) => $argv[1] === 'sessions' && error_reporting() & $level
        ? throw new ErrorException($text) : true,
    E_WARNING
);
while (true) {
    try {
        $line = $argv[1] === 'predis' ? count_with_predis() : count_in_session($password);
    } catch (Throwable $error) {
        $line = $error->getMessage();
        @session_abort();
    }
    fwrite(STDOUT, strtr("$line", "\n", ' ') . "\n");
    usleep(10000);
}
