"""For each line of standard input, asks for a price by RPC and sends a notification."""
import sys
from oslo_messaging import MessagingTimeout, Notifier, RPCClient, Target
from shop import notifications, rpc

prices = RPCClient(rpc, Target(topic="prices"), timeout=5)
notifier = Notifier(notifications, "shop", driver="messagingv2", topics=["sales"], retry=-1)


def price_of(order):
    while True:
        try:
            return prices.call({}, "price", order=order)
        except MessagingTimeout:
            print("asking again", file=sys.stderr)


for order in map(str.strip, sys.stdin):
    notifier.info({}, "order.placed", {"order": order, "price": price_of(order)})
    print("confirmed", order, flush=True)
