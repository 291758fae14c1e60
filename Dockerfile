# Waybill's container images. See docs/containers.md.
#   docker build -t waybill .
#   docker build -t waybill-zookeeper --target zookeeper .
ARG BASE=docker.io/library/debian:12-slim
ARG MICROMAMBA=docker.io/mambaorg/micromamba:2

# Debian's ZooKeeper, so that a cluster depends on no third party's image. This stage comes first, because Docker's
# classic builder runs every stage before its target.
FROM ${BASE} AS zookeeper
# Slim images lack the folder where Java's package links its manual pages.
RUN groupadd --gid 10002 zookeeper \
 && useradd --uid 10002 --gid 10002 --home-dir /var/lib/zookeeper --shell /usr/sbin/nologin zookeeper \
 && mkdir -p /usr/share/man/man1 \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends zookeeper \
 && rm -rf /var/lib/apt/lists/* \
 && install -d -o zookeeper -g zookeeper -m 700 /var/lib/zookeeper
COPY packaging/container/zookeeper.cfg /etc/waybill/zookeeper.cfg
COPY packaging/container/zookeeper-log4j.properties /etc/waybill/zookeeper-log4j.properties
COPY packaging/container/zookeeper-entrypoint /usr/local/bin/zookeeper-entrypoint
# A checkout made with a strict umask must still work for the image's user.
RUN chmod -R a+rX /etc/waybill && chmod 755 /usr/local/bin/zookeeper-entrypoint
USER 10002:10002
EXPOSE 2181 2888 3888
ENTRYPOINT ["zookeeper-entrypoint"]

FROM ${MICROMAMBA} AS micromamba

FROM ${BASE} AS build
WORKDIR /src
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY packaging/install-toolchain packaging/
COPY scripts/install-packages scripts/packages.txt scripts/
RUN scripts/install-packages build \
 && apt-get install -y --no-install-recommends ca-certificates dpkg-dev file \
 && packaging/install-toolchain /
COPY . .
# How many compilers run at once; by default one for each processor.
ARG JOBS=""
RUN cmake --preset release -DWAYBILL_CONSOLE=ON \
 && ninja -C build/release -j "${JOBS:-$(nproc)}" installable \
 && cpack --config build/release/CPackConfig.cmake -B /packages

# `--build-context package=DIR` replaces this stage with a package that is already built.
FROM scratch AS package
COPY --from=build /packages/waybill_*.deb /

FROM ${BASE} AS waybill
COPY --from=package /waybill_*.deb /tmp/
# The user has a fixed number, because volumes outlive images.
RUN groupadd --gid 10001 waybill \
 && useradd --uid 10001 --gid 10001 --home-dir /var/lib/waybill --shell /usr/sbin/nologin waybill \
 && apt-get update \
 && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
      ca-certificates systemd-standalone-sysusers /tmp/waybill_*.deb \
 && rm -rf /tmp/waybill_*.deb /var/lib/apt/lists/* \
 && install -d -o waybill -g waybill -m 700 /var/lib/waybill
COPY packaging/container/waybilld.ini /etc/waybill/waybilld.ini
COPY packaging/container/waybill-entrypoint /usr/local/bin/waybill-entrypoint
RUN chmod 644 /etc/waybill/waybilld.ini && chmod 755 /usr/local/bin/waybill-entrypoint
# Not in waybilld.ini, so that it also holds when that file is replaced. There is no VOLUME on purpose: an anonymous
# volume would pass this check, and still be deleted by `docker run --rm`.
ENV WAYBILLD_NODE_ALLOW_VOLATILE=false
USER 10001:10001
EXPOSE 5672 7411 7412 7413 9092
ENTRYPOINT ["waybill-entrypoint"]
