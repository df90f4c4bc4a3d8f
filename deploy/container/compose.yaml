# Three nodes with certificates, Prometheus and Grafana, to try on one machine: docs/containers.md.
name: slipstream

x-confined: &confined
  image: slipstream:0.7.0
  # It is built from the Dockerfile. What a registry has under this name is somebody else's.
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-after-certificates: &after-certificates
  depends_on:
    certificates: {condition: service_completed_successfully}

x-node: &node
  <<: [*confined, *after-certificates]
  command:
    - --listen=0.0.0.0:7400
    - --admin-listen=0.0.0.0:7480
    - --peers=n1:7400,n2:7400,n3:7400
    - --tls-dir=/tls
    - --redis-listen=0.0.0.0:6379
    - --redis-keys=*=local
    - --redis-group=slipstream
  healthcheck:
    test: [CMD, slipctl, members, --tls-dir=/tls]
    interval: 10s
  mem_limit: 1g
  ulimits: {nofile: 65536}
  restart: unless-stopped
  stop_grace_period: 1m

services:
  n1:
    <<: *node
    hostname: n1
    volumes: ["n1-data:/var/lib/slipstream", "n1-tls:/tls:ro"]
  n2:
    <<: *node
    hostname: n2
    volumes: ["n2-data:/var/lib/slipstream", "n2-tls:/tls:ro"]
  n3:
    <<: *node
    hostname: n3
    volumes: ["n3-data:/var/lib/slipstream", "n3-tls:/tls:ro"]

  # Leads all Redis clients to the active node.
  redis:
    image: haproxy:3.5
    command: [haproxy, -f, /haproxy.cfg]
    environment: {NODE1: n1, NODE2: n2, NODE3: n3, FOLLOW_DNS: "true", BIND: 0.0.0.0}
    read_only: true
    cap_drop: [ALL]
    restart: unless-stopped
    volumes: ["../../examples/redis/haproxy.cfg:/haproxy.cfg:ro"]

  certificates:
    <<: *confined
    # It hands each directory to the user that reads it.
    user: "0:0"
    cap_add: [CHOWN, DAC_OVERRIDE, FOWNER]
    network_mode: none
    entrypoint: [sh, /certificates.sh]
    volumes:
      - ./certificates.sh:/certificates.sh:ro
      - authority:/authority
      - n1-tls:/tls/n1
      - n2-tls:/tls/n2
      - n3-tls:/tls/n3
      - operator-tls:/tls/operator
      - prometheus-tls:/tls/prometheus

  # docker compose run --rm slipctl status
  slipctl:
    <<: *confined
    profiles: [tools]
    entrypoint: [slipctl]
    environment:
      SLIPCTL_ENDPOINT: n1:7400,n2:7400,n3:7400
      SLIPCTL_TLS_DIR: /tls
    volumes: ["operator-tls:/tls:ro"]

  prometheus:
    <<: *after-certificates
    image: prom/prometheus:v3.16.0
    user: "65534:65534"
    ports: ["127.0.0.1:9090:9090"]
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../prometheus/slipstream.rules.yml:/etc/prometheus/slipstream.rules.yml:ro
      - prometheus-tls:/tls:ro

  grafana:
    image: grafana/grafana:13.3.2
    ports: ["127.0.0.1:3000:3000"]
    environment:
      # Everybody may look, and nobody can log in.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_BASIC_ENABLED: "false"
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/slipstream.json
    volumes:
      - ./grafana_datasource.yml:/etc/grafana/provisioning/datasources/prometheus.yml:ro
      - ../grafana/slipstream.json:/etc/grafana/slipstream.json:ro

volumes:
  authority:
  n1-data:
  n1-tls:
  n2-data:
  n2-tls:
  n3-data:
  n3-tls:
  operator-tls:
  prometheus-tls:
