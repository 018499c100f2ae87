# `packaging/release` builds this. It makes the base, and puts the unpacked release and helm beside this file.
ARG BASE
FROM $BASE
RUN mkdir --mode=1777 /cache /home/vaultquake && mkdir /work
# On Docker Desktop the mounted folder belongs to root, and ssh looks in the home of the user, not in $HOME.
RUN ln -s /home/vaultquake/.ssh /root/.ssh
COPY helm entrypoint /usr/local/bin/
COPY vaultquake /usr/local/
LABEL org.opencontainers.image.title=vaultquake \
      org.opencontainers.image.description="Chaos and conformance tests for HashiCorp Vault and OpenBao"
ENV HOME=/home/vaultquake
WORKDIR /work
ENTRYPOINT ["entrypoint"]
