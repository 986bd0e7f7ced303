# Build from the repository root: docker build -f docs/deploy/Dockerfile -t locklab:latest .
# Serve the page: docker run -p 8087:8087 locklab locklab serve --host 0.0.0.0
FROM rust:1-slim AS build
WORKDIR /source
COPY . .
# The binary embeds the web page, so the page is built first.
RUN cargo --locked xtask web && cargo build --release --locked --package locklab

FROM debian:stable-slim
COPY --from=build /source/target/release/locklab /usr/local/bin/locklab
EXPOSE 8087
ENTRYPOINT []
CMD ["locklab", "--help"]
