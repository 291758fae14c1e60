<?php
// Handles orders, and acknowledges each after its handler has returned.
require __DIR__.'/shop.php';

use Symfony\Component\Messenger\{Handler\HandlersLocator, MessageBus, Middleware\HandleMessageMiddleware, Worker};

$bus = new MessageBus([new HandleMessageMiddleware(new HandlersLocator([
    Order::class => [fn (Order $order) => print "charged $order->name\n"],
]))]);
onAnyNode(fn ($transport) => (new Worker(['shop' => $transport], $bus))->run(['sleep' => 100_000]));
