# The .deb and .rpm that `make dist` makes, by nfpm (https://nfpm.goreleaser.com/docs/configuration/).
# Sources are the files of the archive.
name: hquorum
version: ${VERSION}
# The time of the sources: of two packages of a version the later one is the upgrade.
release: ${RELEASE}
arch: ${ARCH}
section: net
priority: optional
maintainer: The hquorum authors <hquorum@users.noreply.github.com>
homepage: https://github.com/hquorum/hquorum
license: Apache-2.0
description: |
  A quorum for HBase on top of etcd
  hquorum speaks ZooKeeper's protocol, so that an unmodified HBase uses it as its
  quorum, and keeps the data in an etcd that it brings along or in one that exists.
depends: [systemd]
recommends: [ca-certificates]
rpm:
  buildhost: localhost
scripts:
  postinstall: postinstall
  preremove: preremove
  postremove: postremove
contents:
  - {src: hquorum, dst: /usr/bin/hquorum}
  - {src: hquorum.yaml, dst: /etc/hquorum/hquorum.yaml, type: config|noreplace, packager: rpm}
  # Not a conffile: dpkg would stop an upgrade to ask whether this one should replace the user's.
  - {src: hquorum.yaml, dst: /usr/share/hquorum/hquorum.yaml, packager: deb}
  - {src: systemd/hquorum.env, dst: /etc/hquorum/hquorum.env, type: config|noreplace, file_info: {mode: 0600}}
  - {src: systemd/hquorum.service, dst: /usr/lib/systemd/system/hquorum.service}
  - {src: systemd/hquorum.sysusers, dst: /usr/lib/sysusers.d/hquorum.conf}
  - {src: man/man1/*, dst: /usr/share/man/man1}
  - {src: completions/hquorum.bash, dst: /usr/share/bash-completion/completions/hquorum}
  - {src: completions/hquorum.fish, dst: /usr/share/fish/vendor_completions.d/hquorum.fish}
  - {src: completions/_hquorum, dst: /usr/share/zsh/vendor-completions/_hquorum, packager: deb}
  - {src: completions/_hquorum, dst: /usr/share/zsh/site-functions/_hquorum, packager: rpm}
  - {src: LICENSE, dst: /usr/share/doc/hquorum/copyright, packager: deb}
  - {src: LICENSE, dst: /usr/share/doc/hquorum/LICENSE, packager: rpm}
  - {src: THIRD_PARTY_LICENSES, dst: /usr/share/doc/hquorum/THIRD_PARTY_LICENSES}
  - {src: README.md, dst: /usr/share/doc/hquorum/README.md}
  - {src: CHANGELOG.md, dst: /usr/share/doc/hquorum/CHANGELOG.md}
