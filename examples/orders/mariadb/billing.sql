-- The key is the message's place in its log, so a redelivery adds no row, but a second message for an order does.
CREATE TABLE deliveries (
  log VARBINARY(255), place BIGINT, order_no BIGINT NOT NULL, cents BIGINT NOT NULL, transaction_id VARCHAR(128) NOT NULL,
  PRIMARY KEY (log, place));
