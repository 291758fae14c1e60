-- The payment service's tables. No key is unique, so a second charge would stand here.
CREATE TABLE charges (order_no BIGINT NOT NULL, card BIGINT NOT NULL, cents BIGINT NOT NULL);
CREATE INDEX charges_by_order ON charges (order_no);
-- Stands in for a bank. It declines these cards so many times; NULL: the card is blocked.
CREATE TABLE bad_cards (card BIGINT PRIMARY KEY, declines INTEGER);
