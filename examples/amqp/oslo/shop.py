"""Transports for RPC and notifications that know every node."""
import logging
import os
from urllib.parse import urlsplit
import oslo_messaging
from oslo_config import cfg

logging.basicConfig(level=logging.WARNING)
url = "rabbit://" + ",".join(urlsplit(each).netloc for each in os.environ["AMQP_URLS"].split(",")) + "/"
cfg.CONF(["--config-file", "shop.conf"])
rpc = oslo_messaging.get_rpc_transport(cfg.CONF, url)
notifications = oslo_messaging.get_notification_transport(cfg.CONF, url)
