<?php
// A site of Laravel with its cache, locks, sessions, rate limits and queue at the Unix socket in $SOCKET.
// `php -S` serves it. With arguments, this file is artisan. Each reply is one line.
declare(strict_types=1);

use Illuminate\Contracts\Debug\ExceptionHandler;
use Illuminate\Contracts\Queue\ShouldQueue;
use Illuminate\Foundation\Application;
use Illuminate\Http\Request;
use Illuminate\Queue\InteractsWithQueue;
use Illuminate\Routing\Middleware\ThrottleRequestsWithRedis;
use Illuminate\Session\Middleware\StartSession;
use Illuminate\Support\Facades\{Cache, Facade, Queue, RateLimiter, Route};

require 'Illuminate/autoload.php';

final class Mail implements ShouldQueue
{
    use InteractsWithQueue;

    public function __construct(private int $number)
    {
    }

    public function handle(): void
    {
        if ($this->number % 7 === 0 && $this->attempts() === 1) {
            $this->release(1);
        } else {
            file_put_contents('mails.done', "$this->number\n", FILE_APPEND);
        }
    }
}

$app = new Application(getcwd());
$app->instance('env', 'production');
$app->instance('config', new Illuminate\Config\Repository([
    'database' => ['redis' => [
        'client' => 'phpredis',
        'default' => ['host' => getenv('SOCKET'), 'port' => 0, 'database' => 0],
        'cache' => ['host' => getenv('SOCKET'), 'port' => 0, 'database' => 1],
    ]],
    'cache' => [
        'default' => 'redis',
        'stores' => ['redis' => ['driver' => 'redis', 'connection' => 'cache', 'lock_connection' => 'default']],
    ],
    'session' => [
        'driver' => 'redis', 'connection' => 'default', 'cookie' => 'session', 'lifetime' => 120, 'expire_on_close' => false,
        'lottery' => [2, 100], 'path' => '/', 'domain' => null,
    ],
    'queue' => [
        'default' => 'redis',
        'connections' => ['redis' => ['driver' => 'redis', 'queue' => 'default', 'retry_after' => 20, 'block_for' => 1]],
        'failed' => ['driver' => 'null'],
    ],
    'logging' => ['default' => 'errors', 'channels' => ['errors' => ['driver' => 'single', 'path' => 'laravel-errors.log']]],
]));
$app->singleton(ExceptionHandler::class, Illuminate\Foundation\Exceptions\Handler::class);
Facade::setFacadeApplication($app);
foreach (['Bus', 'Cache', 'Filesystem', 'Queue', 'Redis', 'Session'] as $part) {
    $app->register("Illuminate\\$part\\{$part}ServiceProvider");
}
$app->bootstrapWith([Illuminate\Foundation\Bootstrap\BootProviders::class]);

if (PHP_SAPI === 'cli') {
    $artisan = new Illuminate\Console\Application($app, $app['events'], $app->version());
    $artisan->add(new Illuminate\Queue\Console\WorkCommand($app['queue.worker'], $app['cache.store']));
    exit($artisan->run());
}

// The first three read a number and write the next one. Without their locks, parallel requests would get the same number.
Route::get('{n}/session', function (Request $request): string {
    $request->session()->put('visits', $visits = $request->session()->get('visits', 0) + 1);
    return "session $visits";
})->middleware(StartSession::class)->block(60, 60);

Route::get('{n}/php-session', function (Request $request): string {
    ini_set('redis.session.locking_enabled', '1');
    ini_set('redis.session.lock_retries', '-1');
    session_id($request->cookie('session'));
    session_start(['save_handler' => 'redis', 'save_path' => 'unix://' . getenv('SOCKET')]);
    $visits = $_SESSION['visits'] = ($_SESSION['visits'] ?? 0) + 1;
    session_write_close();
    return "php-session $visits";
});

Route::get('{n}/lock', fn (): string => Cache::lock('counter', 60)->block(60, function (): string {
    Cache::forever('count', $count = Cache::get('count', 0) + 1);
    return "lock $count";
}));

Route::get('{n}/throttle', fn (): string => 'throttle passed')->middleware(ThrottleRequestsWithRedis::class . ':70,60');
Route::get('{n}/limiter', fn (): string => 'limiter ' . RateLimiter::hit('logins', 3600));

Route::get('{n}/page', fn (int $n): string => Cache::tags('pages')->remember("page-$n", 3600, fn (): string => "page $n " . uniqid()));
Route::get('forget', fn (): string => Cache::tags('pages')->flush() ? 'forgotten' : 'kept');

Route::get('{n}/mail', function (int $n): string {
    $n % 5 === 0 ? Queue::later(1, new Mail($n)) : Queue::push(new Mail($n));
    return "mail $n";
});
Route::get('waiting', fn (): string => (string) Queue::size());

$request = Request::capture();
$request->headers->set('Accept', 'application/json'); // The site has no views for errors.
$response = $app->make(Illuminate\Foundation\Http\Kernel::class)->handle($request);
$response->setContent($response->getContent() . "\n")->send();
