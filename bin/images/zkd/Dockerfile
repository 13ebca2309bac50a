# zkd with Node, kubectl, ssh and GSSAPI. The context is put together by ./build.
ARG BASE
FROM ${BASE}
COPY root/ /
# As a build does it: commands start faster.
RUN ["node", "/opt/zkd/bin/lib/compiled.cjs"]
ENTRYPOINT ["/opt/zkd/entrypoint.sh"]
