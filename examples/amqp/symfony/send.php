<?php
// Sends each line of standard input until it is confirmed.
require __DIR__.'/shop.php';

use Symfony\Component\Messenger\Envelope;

$line = fgets(STDIN);
onAnyNode(function ($transport) use (&$line) {
    for (; $line !== false; $line = fgets(STDIN)) {
        $transport->send(new Envelope(new Order(trim($line))));
        echo 'confirmed '.trim($line)."\n";
    }
});
