# The image has only the bundle, the entry point and CA certificates. BASE is the Debian 12 or 13 that builds them.
ARG BASE=debian:13-slim
FROM $BASE AS build
WORKDIR /src
COPY fixtures/packages/install.sh fixtures/packages/debian.txt fixtures/packages/
RUN fixtures/packages/install.sh make patchelf ca-certificates $(sed 's/#.*//' fixtures/packages/debian.txt)
COPY . .
# A clone on Windows has a text file in place of this link.
RUN ln -sfr lib/validators/kassay_validator.h fakebroker/hooks/ && make image-files

FROM scratch
COPY --from=build /src/build/image/kassay/ /opt/kassay/
COPY --from=build /src/build/image/entrypoint /opt/kassay/libexec/
COPY --from=build /src/build/image/etc/ /etc/
COPY --from=build --chown=10001:0 /src/build/image/writable/ /
ENV PATH=/opt/kassay/bin HOME=/tmp
USER 10001:0
WORKDIR /work
EXPOSE 9092 8080
HEALTHCHECK --interval=2s --timeout=5s --start-period=30s CMD ["/opt/kassay/libexec/entrypoint", "--health"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["/opt/kassay/libexec/entrypoint"]
