# SPDX-License-Identifier: MIT
# Builds weft from this checkout, for compose.yaml. The image keeps the compilers; ./dev package makes a small one.
FROM debian:12-slim
COPY . /weft
RUN /weft/dev build && test -e /weft/build/src/web/weft-client.tgz
RUN install /weft/build/weft /weft/build/weft-bench /usr/bin && install -d -m 700 -o 10001 -g 10001 /data /keys
USER 10001:10001
ENV WEFT_DATA=/data WEFT_LISTEN=[::]:9338 WEFT_ADMIN=[::]:9340
ENTRYPOINT ["weft"]
CMD ["serve"]
