# /etc/hquorum/hquorum.yaml: the options of hquorum. Every flag of `hquorum serve` is a key here.
# To see them all, run `hquorum serve --help`. To check this file, run
# `hquorum serve --config /etc/hquorum/hquorum.yaml --check`.
# Put passwords into hquorum.env, next to this file. Only systemd reads that file, so a command that
# you type does not know them.

# Clients connect to port 2181. With listen-tls, you must set this too. "" closes the plain port.
# listen: ":2181"
data-dir: /var/lib/hquorum
# Health, metrics and the dashboard. There is no login and no TLS, so keep it on this machine.
admin-listen: 127.0.0.1:8080
log-format: json

# To run three servers as one quorum, use these two lines on all of them. Make the secret once,
# with `hquorum secret /etc/hquorum/secret`, and copy it to the others.
# members: [zk1, zk2, zk3]
# secret-file: /etc/hquorum/secret

# To use your own etcd instead of the embedded one.
# etcd-endpoints: [etcd1:2379, etcd2:2379, etcd3:2379]
# etcd-cacert: /etc/hquorum/etcd-ca.pem

# Log who changes which znode, as in ZooKeeper's audit log.
# audit-log: /var/log/hquorum/audit.log

# Refuse writes that would break HBase, such as deleting the znode of a running server.
# guard: true
