# Builds the container image for this machine's architecture, without Go on the machine:
#
#   docker build -t localhost/dockchain .
#
# cmd/release/image defines the image. The first stage runs it, and unpacks the layers. The second repeats its
# settings, which TestDockerfileMatchesImage checks.

ARG GO_IMAGE=docker.io/library/golang:1.26

FROM $GO_IMAGE AS build
ENV CGO_ENABLED=0
WORKDIR /src
COPY . .
# The image's date is not used here, and without one the command needs a git repository.
RUN SOURCE_DATE_EPOCH=0 go run -trimpath ./cmd/release/image -platform "$(go env GOARCH)" -out /image
RUN mkdir /rootfs && sed 's/.*"Layers"//' /image/manifest.json | grep -o 'blobs/[^"]*' | \
    xargs -I LAYER tar -xpzf /image/LAYER -C /rootfs && test -x /rootfs/dockchain

FROM scratch
COPY --from=build /rootfs/ /
LABEL org.opencontainers.image.description="A peer-to-peer cache and registry for container images, in one program"
LABEL org.opencontainers.image.licenses="Apache-2.0"
LABEL org.opencontainers.image.source="https://github.com/dockchains/dockchain"
LABEL org.opencontainers.image.title="dockchain"
ENV PATH=/ HOME=/data DOCKCHAIN_HOME=/data
USER 65534:65534
WORKDIR /data
VOLUME /data
EXPOSE 4747/tcp 4747/udp
HEALTHCHECK --interval=30s --timeout=10s --retries=3 CMD ["/dockchain", "peers", "-o", "name"]
ENTRYPOINT ["/dockchain"]
CMD ["run"]
