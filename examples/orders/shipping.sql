-- The shipping service's table. No key is unique, so a second parcel would stand here.
CREATE TABLE parcels (order_no BIGINT NOT NULL);
CREATE INDEX parcels_by_order ON parcels (order_no);
