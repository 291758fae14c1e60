// A confirm channel that moves to the next node on failure.
import { setTimeout } from 'node:timers/promises';
import amqp from 'amqplib';

// Calls work(channel), and again on the next node whenever it fails.
export async function onAnyNode(work) {
  const urls = process.env.AMQP_URLS.split(',');
  for (let turn = 0; ; turn++) {
    let connection;
    try {
      connection = await amqp.connect(urls[turn % urls.length], { timeout: 5000, noDelay: true });
      connection.on('error', (error) => console.error(error.message));
      const channel = await connection.createConfirmChannel();
      channel.on('error', (error) => console.error(error.message));
      await channel.assertQueue('parcels', { durable: true });
      return await work(channel);
    } catch (error) {
      console.error(`trying the next node: ${error.message}`);
      await setTimeout(500);
    } finally {
      await connection?.close().catch(() => {});
    }
  }
}
