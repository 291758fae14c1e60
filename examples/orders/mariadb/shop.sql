-- The unique key on `id` decides the race between a slow shop and the checker.
CREATE TABLE outcomes (id VARBINARY(128) PRIMARY KEY, committed BOOLEAN NOT NULL);
CREATE TABLE orders (order_no BIGINT PRIMARY KEY, cents BIGINT NOT NULL, transaction_id VARCHAR(128) NOT NULL);
CREATE TABLE blocked_cards (card BIGINT PRIMARY KEY);
-- The last order that was accepted or refused.
CREATE TABLE till (last_order BIGINT NOT NULL);
INSERT INTO till VALUES (0);
