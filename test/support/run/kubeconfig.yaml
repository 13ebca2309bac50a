# The context does not exist, so kubectl fails before it connects. Without any context, it would try localhost:8080.
apiVersion: v1
kind: Config
current-context: no-cluster-in-this-test
