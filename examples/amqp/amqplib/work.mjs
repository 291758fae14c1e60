// Consumes the queue, and acknowledges each message after its work.
import { onAnyNode } from './nodes.mjs';

await onAnyNode((channel) => new Promise((_, fail) => {
  channel.on('close', () => fail(new Error('the channel is closed')));
  channel.prefetch(20).then(() => channel.consume('parcels', (message) => {
    if (!message) return fail(new Error('the consumer is cancelled'));
    console.log(`charged ${message.content}`);
    channel.ack(message);
  })).catch(fail);
}));
