"""Serves the price RPC, and listens for notifications."""
import socket
import sys
import threading
from oslo_messaging import Target, get_notification_listener, get_rpc_server
from shop import notifications, rpc


class Prices:
    def price(self, context, order):
        return len(order)


class Billing:
    def info(self, context, publisher, event, payload, metadata):
        sys.stdout.write(f"charged {payload['order']}\n")  # one write: several threads are here
        sys.stdout.flush()


get_rpc_server(rpc, Target(topic="prices", server=socket.gethostname()), [Prices()], executor="threading").start()
get_notification_listener(notifications, [Target(topic="sales")], [Billing()], executor="threading").start()
threading.Event().wait()
