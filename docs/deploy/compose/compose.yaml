name: nitrostate

x-member: &member
  image: nitrostate
  # The image is built on this machine. Remove this line if you name one of your registry.
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 2m
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  environment:
    NITROSTATE_DATA_DIR: /var/lib/nitrostate/data
    NITROSTATE_LISTEN: 0.0.0.0:7401
    NITROSTATE_DISCOVER: n1:7401,n2:7401,n3:7401
    # A secret file of Compose keeps its owner on the host, so the image's user could not read it.
    NITROSTATE_JOIN_SECRET_VALUE: ${JOIN_SECRET:?put 32 or more random characters into JOIN_SECRET in the file .env}
    NITROSTATE_ETCD_COMPATIBLE: 'true'
  healthcheck:
    test: [CMD, nitrostate, health, --data-dir, /var/lib/nitrostate/data, --timeout, 5s]
    interval: 15s
    timeout: 10s
    start_period: 2m

services:
  n1:
    <<: *member
    command: [server, --name=n1, '--advertise=n1:7401']
    ports: ['127.0.0.1:7401:7401']
    volumes: ['n1:/var/lib/nitrostate']
  n2:
    <<: *member
    command: [server, --name=n2, '--advertise=n2:7401']
    ports: ['127.0.0.1:7402:7401']
    volumes: ['n2:/var/lib/nitrostate']
  n3:
    <<: *member
    command: [server, --name=n3, '--advertise=n3:7401']
    ports: ['127.0.0.1:7403:7401']
    volumes: ['n3:/var/lib/nitrostate']

volumes:
  n1:
  n2:
  n3:
