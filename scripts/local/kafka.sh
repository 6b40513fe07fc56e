# shellcheck shell=bash
# scripts/local/kafka.sh - downloads and starts a single-node Apache Kafka for `draftmill local`.
#
# Source services.sh first. To change the version, edit pom.xml, and replace kafka.sha256 by the
# output of `sha256sum *.jar` for the files that Maven then downloads.
# shellcheck disable=SC2154,SC2034 # the files share variables

kafka_files=$(dirname "${BASH_SOURCE[0]}")
kafka_version=$(sed -n 's/.* kafka_2.13-\(.*\)\.jar$/\1/p' "$kafka_files/kafka.sha256")
kafka_cache=${XDG_CACHE_HOME:-$HOME/.cache}/draftmill
kafka_jars=$kafka_cache/kafka-$kafka_version

# Java would load any other file in the directory too, so the list must be complete.
has_kafka() { # DIRECTORY
	(cd "$1" && LC_ALL=C && sha256sum -- * | cmp -s - "$kafka_files/kafka.sha256") 2>/dev/null
}

# Maven does the download because it honors the user's mirror and proxy in ~/.m2/settings.xml.
download_kafka() {
	local lock partial=$kafka_jars.partial

	! has_kafka "$kafka_jars" || return 0 # in the container, the cache cannot be written
	mkdir -p "$kafka_cache"
	exec {lock}>"$kafka_jars.lock"
	flock "$lock" # another project may be downloading
	if ! has_kafka "$kafka_jars"; then
		echo "Downloading Apache Kafka $kafka_version from Maven Central (70 MB, only this once)."
		rm -rf "$kafka_jars" "$partial"
		mkdir "$partial"
		cp "$kafka_files/pom.xml" "$partial"
		in_directory=$partial run download mvn --quiet --batch-mode --strict-checksums \
			-Dmaven.repo.local=repository dependency:copy-dependencies
		has_kafka "$partial/jars" ||
			die "$EXIT_UNAVAILABLE" "the files in $partial/jars do not have the checksums" \
				"in $kafka_files/kafka.sha256; check your Maven mirror, and try again"
		mv "$partial/jars" "$kafka_jars"
		rm -rf "$partial"
	fi
	exec {lock}>&-
}

# Prints a free port from FIRST to FIRST + 5999, which is below the kernel's ephemeral ports.
free_port() { # FIRST
	local port

	while port=$(($1 + SRANDOM % 6000)); do
		(: <>"/dev/tcp/127.0.0.1/$port") 2>/dev/null || break
	done
	echo "$port"
}

kafka_properties() { # DATA_DIRECTORY PORT CONTROLLER_PORT PASSWORD
	local login="org.apache.kafka.common.security.plain.PlainLoginModule required"

	login+=" username=\"draftmill\" password=\"$4\" user_draftmill=\"$4\";"
	cat <<-END
		process.roles=broker,controller
		node.id=1
		log.dirs=$1
		controller.quorum.voters=1@127.0.0.1:$3
		controller.listener.names=CONTROLLER
		inter.broker.listener.name=BROKER
		listeners=BROKER://127.0.0.1:$2,CONTROLLER://127.0.0.1:$3

		# Both listeners require the password. librdkafka before 2.6.1 cannot use SCRAM here.
		listener.security.protocol.map=BROKER:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT
		sasl.enabled.mechanisms=PLAIN
		sasl.mechanism.inter.broker.protocol=PLAIN
		sasl.mechanism.controller.protocol=PLAIN
		listener.name.broker.plain.sasl.jaas.config=$login
		listener.name.controller.plain.sasl.jaas.config=$login

		# There is no replica, so every write is synced. Nothing expires until
		# "draftmill topics --trim" has set a topic's policy, so unread jobs are safe.
		log.flush.interval.messages=1
		log.cleanup.policy=
		log.retention.check.interval.ms=5000
		log.segment.delete.delay.ms=1000
		offsets.retention.minutes=52560000
		auto.create.topics.enable=false
		offsets.topic.replication.factor=1
		offsets.topic.num.partitions=1
		transaction.state.log.replication.factor=1
		transaction.state.log.min.isr=1
		transaction.state.log.num.partitions=1

		# Start quickly, also after a crash, and fit into a small heap.
		group.initial.rebalance.delay.ms=0
		group.min.session.timeout.ms=1000
		broker.session.timeout.ms=3000
		broker.heartbeat.interval.ms=500
		log.cleaner.dedupe.buffer.size=4194304
		log.index.size.max.bytes=1048576
	END
}

# Starts the broker in DIRECTORY without waiting for it, and exports its address and login. The
# password is new each time, because a client may have sent the last one to whoever took the port.
start_kafka() { # DIRECTORY
	local in_directory=$1 port controller_port password
	local java=(env LC_ALL=C.UTF-8 java -Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1
		-XX:-UsePerfData -XX:+ExitOnOutOfMemoryError -Djava.io.tmpdir=tmp -cp "$kafka_jars/*"
		-Dorg.slf4j.simpleLogger.showDateTime=true
		-Dorg.slf4j.simpleLogger.log.org.apache.kafka.common.config=warn)

	port=$(free_port 20000) controller_port=$(free_port 26000) password=$(new_secret)
	rm -rf "$1/new" "$1/tmp"
	mkdir -p "$1/tmp"
	if [ ! -e "$1/data" ]; then
		kafka_properties new "$port" "$controller_port" "$password" >"$1/server.properties"
		run kafka-format "${java[@]}" kafka.tools.StorageTool format -c server.properties \
			-t "$(new_secret | head -c 21)A" # 16 bytes in Base64
		sync "$1"/new/*
		mv "$1/new" "$1/data"
		sync "$1"
	fi
	kafka_properties data "$port" "$controller_port" "$password" >"$1/server.properties"
	start kafka "${java[@]}" kafka.Kafka server.properties

	export DRAFTMILL_KAFKA_BROKERS=127.0.0.1:$port \
		DRAFTMILL_KAFKA_OPTIONS_SECURITY_PROTOCOL=SASL_PLAINTEXT \
		DRAFTMILL_KAFKA_OPTIONS_SASL_MECHANISM=PLAIN \
		DRAFTMILL_KAFKA_OPTIONS_SASL_USERNAME=draftmill \
		DRAFTMILL_KAFKA_OPTIONS_SASL_PASSWORD=$password
}
