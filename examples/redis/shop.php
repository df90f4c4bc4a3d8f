<?php
// A PHP application that keeps its sessions in Redis. README.md says how to run it.

// PHP only warns of a session that it cannot read or save.
set_error_handler(fn($level, $text) => throw new ErrorException($text), E_WARNING);

session_start([
    'save_handler' => 'redis',
    'save_path' => 'tls://localhost:6379?auth=' . getenv('REDIS_PASSWORD'),
    'gc_maxlifetime' => 30 * 60,
]);

switch ($_SERVER['REQUEST_URI']) {
    case '/login':
        // Check the password here.
        session_regenerate_id(true);
        $_SESSION = ['user' => $_POST['user']];
        break;
    case '/cart':
        if (isset($_SESSION['user'])) {
            $_SESSION['cart'] = $_POST['cart'];
        }
        break;
    case '/add':
        // Without locking.ini, two of these at once can count as one.
        if (isset($_SESSION['user'])) {
            $_SESSION['cart'] = strval(intval($_SESSION['cart'] ?? 0) + 1);
        }
        break;
    case '/logout':
        $_SESSION = [];
        session_destroy();
        break;
}

// Without this, PHP answers before it has saved the session.
session_write_close();
header('Content-Type: application/json');
echo json_encode(['user' => $_SESSION['user'] ?? null, 'cart' => $_SESSION['cart'] ?? null]);
