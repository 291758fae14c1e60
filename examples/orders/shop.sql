-- The order service's tables. `shipped` counts, so a second notice of one parcel would show.
CREATE TABLE orders (order_no BIGINT NOT NULL, card BIGINT NOT NULL, cents BIGINT NOT NULL,
                     shipped INTEGER NOT NULL DEFAULT 0);
CREATE INDEX orders_by_no ON orders (order_no);
-- One row: how far the customers' input has been taken.
CREATE TABLE till (last_order BIGINT NOT NULL);
INSERT INTO till VALUES (0);
