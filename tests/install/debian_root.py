"""A minimal Debian system in a directory, with one ordinary user. The caller must be in its own mount namespace."""
import contextlib
import os
import shutil
import subprocess
from pathlib import Path
from typing import Iterator, Optional

MIRROR = "http://deb.debian.org/debian"
USER = "newcomer"
BUNDLE = "/var/tmp/waybill.bundle"
LOGS = "/var/log/waybill-platform"
# Written before debootstrap starts, and after it has succeeded.
RELEASE_FILE = f"{LOGS}/release"
BOOTSTRAPPED_FILE = f"{LOGS}/bootstrapped"
SUDOERS = f"/etc/sudoers.d/{USER}"
COMPILER_CACHE = "/var/cache/shared-ccache"
NPM_CERTIFICATES = "/etc/npm-certificates.pem"
ADD_USER = f"""
id {USER} 2> /dev/null || useradd --create-home --shell /bin/bash {USER}
echo '{USER} ALL=(ALL) NOPASSWD: ALL' > {SUDOERS}
install -d -o {USER} -g {USER} /home/{USER}/waybill
id {USER}
"""
# The directory becomes the namespace's root. After a plain chroot the kernel refuses user namespaces.
ENTER = 'cd "$0" && mount --no-mtab --move . / && exec chroot . "$@"'


class Failure(Exception):
    pass


def output_of(*command: str) -> str:
    """Empty if the program is not there, or fails."""
    if not shutil.which(command[0]):
        return ""
    done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    return done.stdout.strip() if done.returncode == 0 else ""


def host_mirror() -> str:
    """The archive of this machine's own Debian release, if it has one."""
    for line in output_of("apt-get", "indextargets", "--format", "$(ORIGIN) $(CODENAME) $(REPO_URI)").splitlines():
        words = line.split()
        if len(words) == 3 and words[0] == "Debian" and "-" not in words[1] and words[2].startswith("http"):
            return words[2]
    return MIRROR


def objection_to(directory: Path, release: str) -> Optional[str]:
    """Why the directory must not be used as a root. Only an empty one may, or one that an earlier run has made."""
    marker = directory / RELEASE_FILE.lstrip("/")
    if marker.is_file():
        found = marker.read_text().strip()
        return None if found == release else f"{directory} holds Debian {found}, not {release}: name another directory"
    if directory.exists() and (not directory.is_dir() or any(directory.iterdir())):
        return f"{directory} is neither an empty directory nor the root of an earlier run: name a new directory"
    return None


class Root:
    def __init__(self, directory: Path, release: str, package_cache: Optional[Path], compiler_cache: Optional[Path]) -> None:
        self.directory = directory
        self.release = release
        self.package_cache = package_cache
        self.compiler_cache = compiler_cache
        self.environment = {"LANG": "C.UTF-8"}
        self.logs = self.inside(LOGS)
        os.umask(0o022)
        self.logs.mkdir(parents=True, exist_ok=True)
        directory.chmod(0o755)
        self.inside(RELEASE_FILE).write_text(release + "\n")
        if package_cache:
            package_cache.mkdir(parents=True, exist_ok=True)

    def inside(self, path: str) -> Path:
        return self.directory / path.lstrip("/")

    def is_bootstrapped(self) -> bool:
        return self.inside(BOOTSTRAPPED_FILE).exists()

    def bootstrap_command(self, mirror: str) -> list[str]:
        """Besides the minimum, the system gets what a user needs to clone a repository and to become root."""
        cache = [f"--cache-dir={self.package_cache.resolve()}"] if self.package_cache else []
        return ["debootstrap", "--variant=minbase", "--include=ca-certificates,git,sudo", *cache,
                self.release, str(self.directory), mirror]

    def configure(self) -> None:
        """Packages start no services, and dpkg does not sync files that nobody needs after a crash."""
        policy = self.inside("/usr/sbin/policy-rc.d")
        policy.write_text("#!/bin/sh\nexit 101\n")
        policy.chmod(0o755)
        self.inside("/etc/dpkg/dpkg.cfg.d/unsafe-io").write_text("force-unsafe-io\n")
        self.inside("/etc/hosts").write_text(f"127.0.0.1 localhost {os.uname().nodename}\n::1 localhost\n")
        self.inside(BOOTSTRAPPED_FILE).touch()

    def mount(self) -> None:
        self.mount_at("/", "--bind", str(self.directory))
        self.mount_at("/proc", "-t", "proc", "proc")
        self.mount_at("/sys", "-t", "sysfs", "-o", "ro", "sysfs")
        self.mount_at("/dev/shm", "-t", "tmpfs", "tmpfs")
        self.mount_at("/dev/pts", "-t", "devpts", "-o", "newinstance,ptmxmode=0666,mode=0620,gid=5", "devpts")
        if self.package_cache:
            self.mount_at("/var/cache/apt/archives", "--bind", str(self.package_cache))
        if self.compiler_cache:
            self.mount_at(COMPILER_CACHE, "--bind", "-o", "ro", str(self.compiler_cache))
            self.environment |= {"CCACHE_DIR": COMPILER_CACHE, "CCACHE_READONLY": "1", "CCACHE_TEMPDIR": "/tmp/ccache",
                                 "CCACHE_STATSLOG": f"/home/{USER}/ccache-statistics.log"}
        self.use_host_npm_registry()

    def mount_at(self, path: str, *arguments: str) -> None:
        self.inside(path).mkdir(exist_ok=True)
        subprocess.run(["mount", "--no-mtab", *arguments, self.inside(path)], check=True)

    def use_host_npm_registry(self) -> None:
        """Its address, and the authorities that it is verified with. No login is passed on."""
        if registry := output_of("npm", "config", "get", "registry"):
            self.environment["npm_config_registry"] = registry
        for file in (output_of("npm", "config", "get", "cafile"), os.environ.get("NODE_EXTRA_CA_CERTS", "")):
            if os.path.isfile(file):
                shutil.copyfile(file, self.inside(NPM_CERTIFICATES))
                self.environment["NODE_EXTRA_CA_CERTS"] = NPM_CERTIFICATES
                return

    def command(self, script: str, prefix: list[str], variables: dict[str, str]) -> list[str]:
        settings = [f"{name}={value}" for name, value in (self.environment | variables).items()]
        return ["unshare", "--mount", "sh", "-c", ENTER, str(self.directory), *prefix,
                "/usr/bin/env", "--ignore-environment", *settings, "bash", "-e", "-c", script]

    def as_root(self, script: str) -> list[str]:
        return self.command(script, [], {"PATH": "/usr/sbin:/usr/bin", "HOME": "/root"})

    def as_user(self, script: str) -> list[str]:
        """In the clone, with the PATH that Debian gives to users: it has no sbin."""
        return self.command(f"cd ~/waybill\n{script}",
                            ["/usr/bin/setpriv", f"--reuid={USER}", f"--regid={USER}", "--init-groups"],
                            {"PATH": "/usr/local/bin:/usr/bin:/bin", "HOME": f"/home/{USER}", "USER": USER})

    @contextlib.contextmanager
    def without_sudo(self) -> Iterator[None]:
        rule = self.inside(SUDOERS).read_text()
        self.inside(SUDOERS).write_text("")
        try:
            yield
        finally:
            self.inside(SUDOERS).write_text(rule)
