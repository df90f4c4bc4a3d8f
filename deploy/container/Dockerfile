# The context is the directory of the packages:
#
#   tools/package.sh && docker build --tag slipstream:0.4.0 --file deploy/container/Dockerfile dist

ARG BASE=debian:bookworm-slim
FROM ${BASE}

LABEL org.opencontainers.image.title="Slipstream" \
      org.opencontainers.image.description="A key-value store that can prove its copies agree" \
      org.opencontainers.image.licenses="Apache-2.0"

RUN --mount=type=bind,target=/packages \
    tar --extract --file /packages/slipstream-*.tar.gz --directory=/usr/local \
      --strip-components=1 && \
    install --directory --owner=10001 --group=10001 --mode=700 /var/lib/slipstream

# A number, so that Kubernetes can tell that it is not root.
USER 10001:10001
# All that the daemon writes. Snapshots have room beside the data.
VOLUME /var/lib/slipstream
ENV SLIPSTREAM_DATA_DIR=/var/lib/slipstream/data
EXPOSE 6379 7400 7480

# No script is needed before it. The daemon reads the container's limits on memory and open files,
# and does without io_uring where that is forbidden.
ENTRYPOINT ["/usr/local/bin/slipstreamd"]
