# zkd with Node, kubectl, ssh and GSSAPI. The context is put together by ./build.
ARG BASE
FROM ${BASE}
# The packages that the base does not have yet.
ARG PACKAGES
RUN [ -z "$PACKAGES" ] || \
    { apt-get update && apt-get install --yes --no-install-recommends $PACKAGES && rm -r /var/lib/apt/lists/*; }
COPY root/ /
# As a build does it: commands start faster.
RUN ["node", "/opt/zkd/bin/lib/compiled.cjs"]
ENTRYPOINT ["/opt/zkd/entrypoint.sh"]
