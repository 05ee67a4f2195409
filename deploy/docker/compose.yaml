# Three members on one machine, to try a quorum out:
#   docker build -f deploy/docker/Dockerfile -t hquorum:local .
#   docker run --rm hquorum:local secret > deploy/docker/secret
#   docker compose -f deploy/docker/compose.yaml up
# On Linux, give the secret to the containers' user alone, before the last command:
#   sudo chown 65532 deploy/docker/secret && sudo chmod 400 deploy/docker/secret
# HBase inside the network has hbase.zookeeper.quorum=n1,n2,n3; from this machine they are 127.0.0.1:2181 to 2183.
name: hquorum

x-member: &member
  image: hquorum:local
  build:
    context: ../..
    dockerfile: deploy/docker/Dockerfile
  restart: unless-stopped
  stop_grace_period: 40s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  environment:
    HQUORUM_MEMBERS: n1,n2,n3
    HQUORUM_SECRET_FILE: /run/secrets/hquorum
  secrets: [hquorum]

secrets:
  hquorum: {file: ./secret}

services:
  n1:
    <<: *member
    hostname: n1
    ports: ["127.0.0.1:2181:2181"]
    volumes: ["n1:/var/lib/hquorum"]
  n2:
    <<: *member
    hostname: n2
    ports: ["127.0.0.1:2182:2181"]
    volumes: ["n2:/var/lib/hquorum"]
  n3:
    <<: *member
    hostname: n3
    ports: ["127.0.0.1:2183:2181"]
    volumes: ["n3:/var/lib/hquorum"]

volumes:
  n1: {}
  n2: {}
  n3: {}
