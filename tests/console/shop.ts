// A shop's morning, for the tests and for the README's picture: one group keeps up, one is stuck, one has dead letters.
import type { Depot, Schema } from "./depot";

/** Beyond 2^53: a page that parsed it would show another number. */
export const customer = "9007199254740993";
export const orderCount = 400;
export const heldCount = 40;
export const fullMailboxes = 9;
export const timeouts = 3;

export const ordersFrom = (first: number, count: number): Schema["MessageToPublish"][] =>
  Array.from({ length: count }, (_, at) => ({
    key: `order-${first + at}`,
    headers: { source: "web" },
    body: `{"order":${first + at},"customer":{"id":${customer}},"boxes":${1 + (at % 3)},"total":19.90}`,
  }));

/** @returns the receipts of the orders, by their number */
export async function openShop(depot: Depot): Promise<string[]> {
  // A consumer counts as stuck when it has held on for longer than its group's lease.
  await depot.bash(`
    waybill topic create orders --partitions 3
    waybill topic create mails --keep 1d
    waybill topic create shop.parcels.js --keep 1d
    waybill group set orders archive --attempts 5
    waybill group set orders billing --lease 1s
    waybill group set mails mailer --attempts 3`);
  const receipts = await depot.publish("orders", ordersFrom(0, orderCount));
  await depot.acknowledge("orders", "archive", orderCount);
  await depot.take("orders", "billing", "crm-7", heldCount);

  const letters = fullMailboxes + timeouts;
  await depot.publish(
    "mails",
    Array.from({ length: letters }, (_, at) => ({ key: `customer-${at}`, body: `Your order ${at} is on its way.` })),
  );
  for (const [at, lease] of (await depot.take("mails", "mailer", "mailer-2", letters)).entries())
    await depot.bury(
      "mails",
      "mailer",
      [lease],
      at < fullMailboxes ? `mailbox ${7100 + at} is full` : `timeout calling 10.0.0.${at}`,
    );
  await depot.api("/audits?wait=10s", undefined, "POST");
  return receipts;
}
