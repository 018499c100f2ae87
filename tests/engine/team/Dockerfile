# A team's image: its entrypoint does what those of the servers' makers do, as a user of its own.
ARG SERVER
FROM $SERVER
COPY busybox entrypoint /bin/
COPY entrypoint /openbao/config/not-to-be-read.hcl
COPY entrypoint /openbao/plugins/greeter
ARG REFUSAL
ENV REFUSAL=$REFUSAL
USER 100:1000
ENTRYPOINT ["entrypoint"]
CMD ["server", "-dev"]
