#!/usr/bin/env python3
"""A backup goes through rclone to a real S3 server and back, with the commands of docs/backup.md, and survives the
server's absence. Everything runs in a network namespace of its own.

Needs `rclone`, and SeaweedFS's `weed`, in PATH. conda-forge has both, as rclone and seaweedfs.
Example: tests/backup/s3_run.py --bin build/release/apps
"""
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
from archives import must_hold, publish  # noqa: E402
from support import programs  # noqa: E402
from support.checks import must, say, until  # noqa: E402

UPLOAD = 'rclone copyto --immutable "$WAYBILL_BACKUP_FILE" "s3:backups/$WAYBILL_BACKUP_PATH"'
KEY, SECRET = "test", "test-secret"
RCLONE = {"RCLONE_CONFIG": os.devnull, "RCLONE_RETRIES": "1", "RCLONE_LOW_LEVEL_RETRIES": "1",
          "RCLONE_CONFIG_S3_TYPE": "s3", "RCLONE_CONFIG_S3_PROVIDER": "SeaweedFS",
          "RCLONE_CONFIG_S3_ENDPOINT": "http://127.0.0.1:8333", "RCLONE_CONFIG_S3_ACCESS_KEY_ID": KEY,
          "RCLONE_CONFIG_S3_SECRET_ACCESS_KEY": SECRET}


def start_server(work: Path) -> subprocess.Popen[bytes]:
    (work / "s3").mkdir()
    (work / "s3.json").write_text(json.dumps({"identities": [
        {"name": KEY, "credentials": [{"accessKey": KEY, "secretKey": SECRET}], "actions": ["Admin"]}]}))
    with open(work / "s3.log", "wb") as log:
        return subprocess.Popen(["weed", "server", "-ip=127.0.0.1", "-dir=s3", "-master.volumeSizeLimitMB=64",
                                 "-volume.max=32", "-volume.minFreeSpace=0", "-s3", "-s3.config=s3.json"],
                                cwd=work, stdout=log, stderr=log)


def main() -> None:
    binaries = programs.parse_bin(__doc__).resolve()
    must("rclone and weed are in PATH; see --help", shutil.which("rclone") and shutil.which("weed"))
    if "WAYBILL_OWN_NETWORK" not in os.environ:
        environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        sys.exit(subprocess.run(["unshare", "--map-root-user", "--net", sys.executable, *sys.argv],
                                env=dict(environment, WAYBILL_OWN_NETWORK="1", **RCLONE)).returncode)
    programs.run("ip", "link", "set", "lo", "up")
    with programs.a_node(binaries, "s3") as (cli, work):
        cli.call("topic", "create", "orders", "--partitions", "2")
        first = publish(cli, "orders", 20_000, work / "first", size=1_000)
        status, said = cli.try_call("backup", "run", work / "archive", "--after-each", UPLOAD)
        must("without the server the backup does not count", status == 1 and "--after-each failed" in said, said)
        server = start_server(work)
        try:
            until("the server takes objects",
                  lambda: programs.try_run("rclone", "copyto", first, "s3:backups/probe")[0] == 0,
                  details=(work / "s3.log").read_text)
            second = publish(cli, "orders", 1_000, work / "second")
            cli.call("backup", "run", work / "archive", "--after-each", UPLOAD)
            programs.run("rclone", "copy", "s3:backups", work / "fetched")
        finally:
            server.kill()
            server.wait()
        must_hold(cli, work / "fetched", first, second)
    say("a backup that went through S3 proves every receipt")


if __name__ == "__main__":
    main()
