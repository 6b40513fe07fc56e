# draftmill on one host: Kafka, PostgreSQL, the migration, a worker, a sender and the web UI.
# ../manual/containers.md has the commands. Passwords and API keys come from the file .env.

x-draftmill: &draftmill
  image: ${DRAFTMILL_IMAGE:-draftmill}
  pull_policy: never
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits: &no-core-dumps {core: 0} # A core dump would hold keys and personal data.

x-files:
  - &settings ../draftmill.yaml:/etc/draftmill/draftmill.yaml:ro
  - &profiles ../profiles:/etc/draftmill/profiles:ro

services:
  kafka:
    image: apache/kafka:4.4.0
    ulimits: *no-core-dumps
    restart: unless-stopped
    environment:
      KAFKA_NODE_ID: "1"
      KAFKA_PROCESS_ROLES: broker,controller
      KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka:9092
      KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
      KAFKA_CONTROLLER_QUORUM_VOTERS: 1@localhost:9093
      KAFKA_LOG_DIRS: /var/lib/kafka/data
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: "false"
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: "1"
    volumes: ["kafka:/var/lib/kafka/data"]
    healthcheck:
      test: /opt/kafka/bin/kafka-broker-api-versions.sh --bootstrap-server kafka:9092
      interval: 10s
      timeout: 30s
      retries: 12

  postgres:
    image: postgres:${POSTGRES_VERSION:-18} # A volume opens only with the version that made it.
    ulimits: *no-core-dumps
    restart: unless-stopped
    environment:
      PGDATA: /data # The default differs between versions.
      POSTGRES_DB: draftmill
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?see config/manual/containers.md}
    shm_size: 256mb
    volumes: ["postgres:/data"]
    healthcheck:
      test: pg_isready --host postgres # the first start listens only on a socket while it sets up
      interval: 5s
      retries: 12

  # Creates or upgrades the schema, sets the roles' passwords, and creates the topics. An upgrade
  # fails while the old worker or sender runs, so first run `docker compose stop sender worker ui`.
  migrate:
    <<: *draftmill
    depends_on:
      kafka: {condition: service_healthy}
      postgres: {condition: service_healthy}
    environment:
      DRAFTMILL_KAFKA_BROKERS: kafka:9092
      DRAFTMILL_DATABASE_CONNINFO: postgresql://postgres:${POSTGRES_PASSWORD}@postgres/draftmill
      WORKER_PASSWORD: ${WORKER_PASSWORD:?see config/manual/containers.md}
      OPERATOR_PASSWORD: ${OPERATOR_PASSWORD:?see config/manual/containers.md}
      REVIEWER_PASSWORD: ${REVIEWER_PASSWORD:?see config/manual/containers.md}
      PRIVACY_PASSWORD: ${PRIVACY_PASSWORD:?see config/manual/containers.md}
      SENDER_PASSWORD: ${SENDER_PASSWORD:-} # If it is empty, that role cannot log in.
    volumes: [*settings, *profiles]
    entrypoint: [sh, -ec]
    command:
      - |
        draftmill migrate
        psql "$$DRAFTMILL_DATABASE_CONNINFO" -Xq -v ON_ERROR_STOP=1 <<END
        alter role draftmill_worker password '$$WORKER_PASSWORD';
        alter role draftmill_operator password '$$OPERATOR_PASSWORD';
        alter role draftmill_reviewer password '$$REVIEWER_PASSWORD';
        alter role draftmill_privacy password '$$PRIVACY_PASSWORD';
        alter role draftmill_sender password '$$SENDER_PASSWORD';
        END
        draftmill topics --create

  worker:
    <<: *draftmill
    command: [worker]
    restart: unless-stopped
    depends_on:
      migrate: {condition: service_completed_successfully}
    environment:
      DRAFTMILL_KAFKA_BROKERS: kafka:9092
      DRAFTMILL_DATABASE_CONNINFO: postgresql://draftmill_worker:${WORKER_PASSWORD}@postgres/draftmill
      OPENAI_API_KEY:
      ANTHROPIC_API_KEY:
      GEMINI_API_KEY:
      OTEL_EXPORTER_OTLP_ENDPOINT:
      OTEL_EXPORTER_OTLP_HEADERS:
    volumes: [*settings, *profiles]
    mem_limit: 1536m
    stop_grace_period: 70s # worker.drain_timeout_ms, and up to 30 s to leave
    healthcheck:
      test:
        - CMD
        - bash
        - -c
        - exec <>/dev/tcp/127.0.0.1/9464 && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&0 && grep -q '^HTTP.* 200'
      interval: 10s
      retries: 12

  # It runs only with COMPOSE_PROFILES=send in .env, because it needs smtp.url. It waits for the
  # worker, which finds out whether the database has lost commits.
  sender:
    <<: *draftmill
    profiles: [send]
    command: [send]
    restart: unless-stopped
    depends_on:
      worker: {condition: service_healthy}
    environment:
      DRAFTMILL_DATABASE_CONNINFO: postgresql://draftmill_sender:${SENDER_PASSWORD:-}@postgres/draftmill
      SMTP_PASSWORD:
    volumes: [*settings]
    mem_limit: 512m
    stop_grace_period: 40s # more than worker.drain_timeout_ms

  ui:
    <<: *draftmill
    command: [ui, --socket, /run/draftmill-ui/socket, --origin, "http://localhost:8640"]
    restart: unless-stopped
    depends_on:
      migrate: {condition: service_completed_successfully}
    environment:
      DRAFTMILL_KAFKA_BROKERS: kafka:9092
      DRAFTMILL_DATABASE_CONNINFO: postgresql://draftmill_reviewer:${REVIEWER_PASSWORD}@postgres/draftmill
      DRAFTMILL_UI_OPERATOR_CONNINFO: postgresql://draftmill_operator:${OPERATOR_PASSWORD}@postgres/draftmill
      DRAFTMILL_UI_OPERATORS: ${UI_OPERATORS:-admin}
      SMTP_PASSWORD: # for test copies
    volumes: [*settings, *profiles, "ui-socket:/run/draftmill-ui"]

  # The web UI has no user accounts, so this proxy checks the passwords in the file `users`.
  proxy:
    image: nginxinc/nginx-unprivileged:1.30
    ulimits: *no-core-dumps
    restart: unless-stopped
    depends_on: [ui]
    group_add: ["10001"] # the group of the socket
    ports: ["127.0.0.1:8640:8080"]
    volumes:
      - ./nginx.conf:/etc/nginx/conf.d/default.conf:ro
      - ./users:/etc/nginx/users:ro
      - ui-socket:/run/draftmill-ui

  # Runs commands as the operator: docker compose run --rm -T cli batch
  cli:
    <<: *draftmill
    profiles: [cli]
    command: [help]
    environment:
      DRAFTMILL_KAFKA_BROKERS: kafka:9092
      DRAFTMILL_DATABASE_CONNINFO: postgresql://draftmill_operator:${OPERATOR_PASSWORD}@postgres/draftmill
    volumes: [*settings, *profiles]

  # Erases and prunes: docker compose run --rm -T privacy erase --data-subject KEY
  privacy:
    <<: *draftmill
    profiles: [cli]
    command: [help]
    environment:
      DRAFTMILL_DATABASE_CONNINFO: postgresql://draftmill_privacy:${PRIVACY_PASSWORD}@postgres/draftmill
    volumes: [*settings, *profiles]

volumes:
  kafka:
  postgres:
  ui-socket:
    # The socket's own mode protects it. With `uid` here, Compose 1 cannot reuse Podman's volume.
    driver_opts: {type: tmpfs, device: tmpfs, o: "mode=1777"}
