# Three nodes on one machine, to try a cluster. docs/operate/containers.md explains it.
name: causeway

x-container: &container
  image: ${CAUSEWAY_IMAGE:-causeway:2.0.0}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]

x-node: &node
  <<: *container
  restart: unless-stopped
  stop_grace_period: 30s
  depends_on:
    setup: {condition: service_completed_successfully}

x-environment: &environment
  CAUSEWAY_API_CA: /setup/certs/ca.crt

services:
  # Writes certificates and configurations at the first start, and prints the commands that make credentials.
  setup:
    <<: *container
    command: [init, /var/lib/causeway, --nodes, "n1,n2,n3", --if-missing]
    network_mode: none
    volumes: ["setup:/var/lib/causeway"]

  n1:
    <<: *node
    command: [serve, --config, /setup/n1/causeway.json, --data-dir, /var/lib/causeway/data]
    environment:
      <<: *environment
      CAUSEWAY__API__PUBLIC_URL: https://localhost:8080
    ports: ["127.0.0.1:8883:8883", "127.0.0.1:8080:8080"]
    volumes: ["setup:/setup:ro", "n1:/var/lib/causeway"]

  n2:
    <<: *node
    command: [serve, --config, /setup/n2/causeway.json, --data-dir, /var/lib/causeway/data]
    environment:
      <<: *environment
      CAUSEWAY__API__PUBLIC_URL: https://localhost:8081
    ports: ["127.0.0.1:8884:8883", "127.0.0.1:8081:8080"]
    volumes: ["setup:/setup:ro", "n2:/var/lib/causeway"]

  n3:
    <<: *node
    command: [serve, --config, /setup/n3/causeway.json, --data-dir, /var/lib/causeway/data]
    environment:
      <<: *environment
      CAUSEWAY__API__PUBLIC_URL: https://localhost:8082
    ports: ["127.0.0.1:8885:8883", "127.0.0.1:8082:8080"]
    volumes: ["setup:/setup:ro", "n3:/var/lib/causeway"]

volumes:
  setup:
  n1:
  n2:
  n3:
