"""An AMQP consumer that awards points for each order once."""
import os
import pika
import psycopg2.errors

db = psycopg2.connect("dbname=points")
channel = pika.BlockingConnection(pika.URLParameters(os.environ["AMQP_URL"])).channel()
channel.basic_qos(prefetch_count=10)
for delivery, properties, body in channel.consume("orders/points", arguments={"x-waybill-place": True}):
    with db, db.cursor() as sql:  # commits at its end, or rolls back at an exception
        try:
            sql.execute("INSERT INTO waybill_inbox (grp, log, first) VALUES ('points', %s, %s)",
                        (properties.headers["waybill-log"], properties.headers["waybill-place"]))
        except psycopg2.errors.UniqueViolation:  # done before
            db.rollback()
        else:
            sql.execute("INSERT INTO points (order_key) VALUES (%s)", (body.decode(),))
    channel.basic_ack(delivery.delivery_tag)
