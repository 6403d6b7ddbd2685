# The images of the benchmarks for early starts. In each, /app/start does some work, prints "ready" and exits.
# download.sh reads the packages from the lines with /debs/add.
ARG IMAGE=python

FROM scratch AS slim
ADD debian.tar /
CMD ["/app/start"]

# Like buildpack-deps, on which Docker's official python and gcc are built.
FROM slim AS base
RUN --mount=source=debs,target=/debs /debs/add ca-certificates curl gnupg netbase wget
RUN --mount=source=debs,target=/debs /debs/add git openssh-client procps subversion
RUN --mount=source=debs,target=/debs /debs/add autoconf automake bzip2 dpkg-dev file g++ gcc libtool make patch unzip
RUN --mount=source=debs,target=/debs /debs/add default-libmysqlclient-dev libbz2-dev libcurl4-openssl-dev libdb-dev \
	libevent-dev libffi-dev libgdbm-dev libglib2.0-dev libgmp-dev libjpeg-dev libkrb5-dev liblzma-dev libncurses-dev \
	libpng-dev libpq-dev libreadline-dev libsqlite3-dev libssl-dev libwebp-dev libxml2-dev libxslt1-dev libyaml-dev
RUN useradd --create-home app
WORKDIR /app

FROM base AS python
RUN --mount=source=debs,target=/debs /debs/add python3-dev python3-pip python3-venv
RUN --mount=source=debs,target=/debs /debs/add libopenblas0-pthread python3-numpy python3-pandas
RUN --mount=source=debs,target=/debs /debs/add python3-boto3 python3-flask python3-psycopg2
COPY --chmod=755 service.py start

FROM base AS java
RUN --mount=source=debs,target=/debs /debs/add openjdk-17-jdk-headless
RUN --mount=source=debs,target=/debs /debs/add libjackson2-databind-java libjetty9-java libpostgresql-jdbc-java maven
COPY Service.java .
RUN mkdir lib && cd /usr/share/java && \
	cp jetty9-http.jar jetty9-io.jar jetty9-server.jar jetty9-util.jar servlet-api.jar /app/lib && \
	cp jackson-annotations.jar jackson-core.jar jackson-databind.jar /app/lib && \
	cd /app && javac -cp 'lib/*' Service.java
COPY --chmod=755 <<END start
#!/bin/sh
exec java -cp '/app:/app/lib/*' Service
END

FROM base AS compiler
RUN --mount=source=debs,target=/debs /debs/add ccache cmake ninja-build
RUN --mount=source=debs,target=/debs /debs/add gdb valgrind
RUN --mount=source=debs,target=/debs /debs/add libboost-dev libeigen3-dev
COPY sum.cc .
COPY --chmod=755 <<END start
#!/bin/sh
g++ -O2 -o /tmp/sum /app/sum.cc && exec /tmp/sum
END

FROM slim AS postgres
RUN --mount=source=debs,target=/debs /debs/add gnupg less locales xz-utils zstd
RUN --mount=source=debs,target=/debs /debs/add postgresql-common
RUN echo 'create_main_cluster = false' >/etc/postgresql-common/createcluster.conf
RUN --mount=source=debs,target=/debs /debs/add postgresql-15
WORKDIR /app
COPY --chmod=755 postgres.sh start

FROM slim AS nginx
RUN --mount=source=debs,target=/debs /debs/add ca-certificates curl libnginx-mod-http-image-filter \
	libnginx-mod-http-xslt-filter nginx
WORKDIR /app
COPY --chmod=755 nginx.sh start

FROM slim AS model
RUN --mount=source=debs,target=/debs /debs/add python3-numpy
WORKDIR /app
COPY --chmod=755 model.py start
RUN ./start create

# The next release of the image IMAGE. Its new layer has the start script, and 5 MB that cannot be compressed.
FROM $IMAGE AS next
RUN touch start && head -c 5000000 /dev/urandom >assets
