# For clients: leads to a node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: slipstream
spec:
  selector:
    app.kubernetes.io/name: slipstream
  ports:
    - {name: grpc, port: 7400, targetPort: grpc}
    # It spreads connections, which suits only serial keys. Other Redis clients need redis/.
    - {name: redis, port: 6379, targetPort: redis}
---
# For peers and Prometheus: gives each pod a name, as slipstream-0.slipstream-peers.
apiVersion: v1
kind: Service
metadata:
  name: slipstream-peers
spec:
  clusterIP: None
  # A node that is not ready for clients, as with a wrong clock, must still be found by its peers.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: slipstream
  ports:
    - {name: grpc, port: 7400, targetPort: grpc}
    - {name: admin, port: 7480, targetPort: admin}
