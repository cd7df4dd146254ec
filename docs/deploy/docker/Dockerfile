# In the package's folder: docker build -f docs/deploy/docker/Dockerfile -t nitrostate .
FROM node:26-slim AS layout
COPY . /package
RUN sh /package/docs/deploy/docker/layout.sh /package /image

FROM node:26-slim
COPY --from=layout /image/ /
# A new volume takes owner and mode from this directory.
RUN install -d -o 10001 -g 10001 -m 700 /var/lib/nitrostate
USER 10001:10001
VOLUME /var/lib/nitrostate
EXPOSE 7401 8080
ENTRYPOINT ["nitrostate"]
CMD ["server", "--data-dir", "/var/lib/nitrostate"]
