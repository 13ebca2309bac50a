# zkd with Node, kubectl, ssh and GSSAPI. The context is put together by ./build.
ARG BASE
FROM ${BASE}
COPY root/ /
# kubectl needs the public CAs for an API server whose kubeconfig names none. Neither base has them, but Node does.
RUN mkdir -p /etc/ssl/certs && node --print 'tls.rootCertificates.join("\n")' >/etc/ssl/certs/ca-certificates.crt
# As a build does it: commands start faster.
RUN ["node", "/opt/zkd/bin/lib/compiled.cjs"]
ENTRYPOINT ["/opt/zkd/entrypoint.sh"]
