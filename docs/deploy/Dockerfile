# Build from the repository root: docker build -f docs/deploy/Dockerfile -t locklab:latest .
FROM rust:1-slim AS build
WORKDIR /source
COPY . .
RUN cargo build --release --locked --package locklab

FROM debian:stable-slim
COPY --from=build /source/target/release/locklab /usr/local/bin/locklab
ENTRYPOINT []
CMD ["locklab", "--help"]
