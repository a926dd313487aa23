# SPDX-License-Identifier: MIT
# Builds weft from this checkout, for compose.yaml. ./dev package makes a smaller image, which has no shell.
FROM debian:12-slim AS build
WORKDIR /weft

# The installs come before the source, so that they stay cached when it changes. ./dev has the lists of packages.
COPY dev .
RUN bash -c 'source ./dev help >/dev/null; need "${packages_build[@]}" "${packages_web[@]}" npm'
COPY src/web/package.json src/web/package-lock.json src/web/
RUN npm ci --prefix src/web --omit=dev --ignore-scripts --no-audit --no-fund

COPY . .
RUN CC=clang-22 meson setup build -Dtests=disabled -Dwasm=enabled -Dweb=enabled && ninja -C build weft && \
    strip build/weft build/weft-bench
# Lists the packages of the libraries that the programs are linked with.
RUN objdump -p build/weft build/weft-bench | awk '$1 == "NEEDED" {print "*-linux-gnu/" $2}' | \
    xargs dpkg-query --search | cut -d : -f 1 | sort -u >build/depends

FROM debian:12-slim
COPY --from=build /weft/build/depends /usr/share/weft/
# curl brings libcurl, which weft loads when it runs.
RUN apt-get -qq update && \
    DEBIAN_FRONTEND=noninteractive apt-get -qq install -y --no-install-recommends \
      ca-certificates curl $(cat /usr/share/weft/depends) && \
    apt-get clean && rm -r /var/lib/apt/lists/* && \
    install -d -m 700 -o 10001 -g 10001 /data /keys
COPY --chown=10001 docs/examples/welcome.md /usr/share/weft/
COPY --from=build /weft/build/weft /weft/build/weft-bench /usr/bin/
USER 10001:10001
ENV WEFT_DATA=/data WEFT_LISTEN=[::]:9338 WEFT_ADMIN=[::]:9340
ENTRYPOINT ["weft"]
CMD ["serve"]
