# The context is the source tree. The first build compiles it, which takes some minutes:
#
#   docker build --tag slipstream:0.7.0 --file deploy/container/Dockerfile .
#
# Or it is a folder with the packages of tools/package.sh, such as dist.

ARG BASE=debian:bookworm-slim
ARG BUILDER=debian:bookworm-slim

FROM ${BUILDER} AS build
COPY . /context
WORKDIR /context
# Bazel runs without its server, as no process here would notice the end of that.
RUN --mount=type=cache,target=/root/.cache/slipstream \
    if [ -e tools/package.sh ]; then \
      echo 'startup --batch' >user.bazelrc && \
      tools/setup.sh --build-only && tools/package.sh && cd dist; \
    fi && \
    mkdir /programs && \
    tar --extract --file slipstream-*-"$(dpkg --print-architecture)".tar.gz \
      --directory=/programs --strip-components=1

FROM ${BASE}

LABEL org.opencontainers.image.title="Slipstream" \
      org.opencontainers.image.description="A key-value store that can prove its copies agree" \
      org.opencontainers.image.licenses="Apache-2.0"

COPY --from=build /programs /usr/local
RUN install --directory --owner=10001 --group=10001 --mode=700 /var/lib/slipstream

# A number, so that Kubernetes can tell that it is not root.
USER 10001:10001
# All that the daemon writes. Snapshots have room beside the data.
VOLUME /var/lib/slipstream
ENV SLIPSTREAM_DATA_DIR=/var/lib/slipstream/data
EXPOSE 6379 7400 7480

# No script is needed before it. The daemon reads the container's limits on memory and open files,
# and does without io_uring where that is forbidden.
ENTRYPOINT ["/usr/local/bin/slipstreamd"]
