apiVersion: v1
kind: Service
metadata:
  name: slipstream-redis
spec:
  selector:
    app.kubernetes.io/name: slipstream-redis
  ports:
    - {name: redis, port: 6379, targetPort: redis}
