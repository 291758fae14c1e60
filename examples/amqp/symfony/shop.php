<?php
// The message class, and a transport that moves to the next node on failure.
require 'Symfony/Component/Messenger/autoload.php'; // with Composer: vendor/autoload.php
require 'Symfony/Component/Messenger/Bridge/Amqp/autoload.php';

use Symfony\Component\Messenger\Bridge\Amqp\Transport\{AmqpTransport, Connection};
use Symfony\Component\Messenger\Exception\TransportException;

final class Order
{
    public function __construct(public string $name) {}
}

function onAnyNode(callable $work): void
{
    foreach (new InfiniteIterator(new ArrayIterator(explode(',', getenv('AMQP_URLS')))) as $url) {
        try {
            $work(new AmqpTransport(Connection::fromDsn("$url/%2f/messages?confirm_timeout=35&connect_timeout=5")));
            return;
        } catch (TransportException $error) {
            fwrite(STDERR, "trying the next node: {$error->getMessage()}\n");
            usleep(500_000);
        }
    }
}
