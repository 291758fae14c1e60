// Sends each line of standard input until it is confirmed.
import { createInterface } from 'node:readline';
import { onAnyNode } from './nodes.mjs';

const lines = createInterface({ input: process.stdin })[Symbol.asyncIterator]();
let line = await lines.next();
await onAnyNode(async (channel) => {
  let returned = false; // a message that found no queue comes back before its confirm
  channel.on('return', () => { returned = true; });
  for (; !line.done; line = await lines.next()) {
    channel.sendToQueue('parcels', Buffer.from(line.value), { persistent: true, mandatory: true });
    await channel.waitForConfirms();
    if (returned) throw new Error('the queue is gone');
    console.log(`confirmed ${line.value}`);
  }
});
