# Builds the image, with the web UI, on a Docker engine. `make packages` builds one without an engine.
# docker build -f deploy/container/Dockerfile -t meridian .
# docker run --rm -e MERIDIAN_TOKEN -v meridian:/var/lib/meridian -v ./node.yaml:/etc/meridian/node.yaml:ro \
#   -p 53:53/udp -p 53:53/tcp -p 127.0.0.1:8080:8080 -p 7300:7300 meridian
FROM golang:1.27 AS build
WORKDIR /src
COPY go.mod go.sum ./
RUN go mod download
COPY . .
RUN make build && mkdir -p /out/var/lib/meridian

FROM gcr.io/distroless/static-debian12:nonroot
COPY --from=build /src/bin/meridian /usr/local/bin/meridian
COPY --from=build /src/LICENSE /src/NOTICE /usr/share/doc/meridian/
COPY --from=build --chown=nonroot:nonroot /out/var/lib/meridian /var/lib/meridian
VOLUME /var/lib/meridian
EXPOSE 53/udp 53/tcp 8080 7300
ENTRYPOINT ["/usr/local/bin/meridian"]
CMD ["serve", "--config", "/etc/meridian/node.yaml"]
