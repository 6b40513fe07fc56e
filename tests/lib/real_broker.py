"""real_broker - runs a single-node Apache Kafka for a stack, using scripts/services/kafka-up."""

import json
import os
import shlex
import signal
import subprocess
import time

import confluent_kafka.admin
from patience import PATIENCE_S

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))


def dotted(config):
    return {name.replace("_", "."): str(value) for name, value in config.items()}


def has_leader(consumer, name, number):
    """Queries the partition itself, because metadata can list a leader before it is ready."""
    try:
        return consumer.get_watermark_offsets(
            confluent_kafka.TopicPartition(name, number), timeout=PATIENCE_S
        )
    except confluent_kafka.KafkaException:
        return None


class RealBroker:
    """Stops with the stack. `brokers` is the plaintext listener; see kafka-up for the others."""

    def __init__(self, folder, version):
        self.folder, self.version = folder, version
        os.mkdir(folder)
        self.start()
        self.admin = confluent_kafka.admin.AdminClient(
            {"bootstrap.servers": self.brokers, "log_level": 2}
        )

    def start(self):
        """Starts the broker, or restarts it with the same data and ports."""
        script = subprocess.run(
            [f"{ROOT}/scripts/services/kafka-up", self.folder, self.version],
            text=True,
            capture_output=True,
        )
        assert script.returncode == 0, script.stderr
        self.__dict__.update(line.split("=", 1) for line in script.stdout.splitlines())
        with open(f"{self.folder}/pid") as file:
            self.pid = int(file.read())

    def stop(self, mode):
        """`mode` is fast (clean shutdown) or immediate (kill -9)."""
        subprocess.run([f"{ROOT}/scripts/services/kafka-down", self.folder, mode], check=True)

    def kill(self):
        self.stop("immediate")

    def end(self):
        self.admin = None
        self.kill()

    def sigstop(self):
        os.kill(self.pid, signal.SIGSTOP)

    def sigcont(self):
        os.kill(self.pid, signal.SIGCONT)

    # --- administration

    def make_topics(self, topics, **config):
        """`topics` maps names to partition counts. Option names use _ instead of dots."""
        new_topics = [
            confluent_kafka.admin.NewTopic(name, n, replication_factor=1, config=dotted(config))
            for name, n in topics.items()
        ]
        for future in self.admin.create_topics(new_topics).values():
            future.result(PATIENCE_S)
        self._wait(lambda found: topics.keys() <= found.keys())
        consumer = confluent_kafka.Consumer(
            {"bootstrap.servers": self.brokers, "group.id": "outside"}
        )
        for name, n in topics.items():
            for number in range(n):
                self._wait(lambda _: has_leader(consumer, name, number))
        consumer.close()

    def set_topic(self, name, **config):
        """Sets these topic options, and resets all others to their defaults."""
        kind = confluent_kafka.admin.ConfigResource.Type.TOPIC
        (future,) = self.admin.alter_configs(
            [confluent_kafka.admin.ConfigResource(kind, name, set_config=dotted(config))]
        ).values()
        future.result(PATIENCE_S)

    def delete_topic(self, name):
        self.admin.delete_topics([name])[name].result(PATIENCE_S)
        self._wait(lambda found: name not in found)

    def grow_topic(self, name, n_partitions):
        (future,) = self.admin.create_partitions(
            [confluent_kafka.admin.NewPartitions(name, n_partitions)]
        ).values()
        future.result(PATIENCE_S)

    def _wait(self, condition):
        """Waits for a condition on the topics, because the broker lags behind the controller."""
        while not condition(self.admin.list_topics(timeout=PATIENCE_S).topics):
            time.sleep(0.05)

    def delete_records(self, topic, partition, before):
        """Deletes the partition's records below the offset `before`, as retention does."""
        path = f"{self.folder}/delete.json"
        with open(path, "w") as file:
            json.dump(
                {
                    "version": 1,
                    "partitions": [{"topic": topic, "partition": partition, "offset": before}],
                },
                file,
            )
        self._run(self.delete_records_tool, "--offset-json-file", path)

    def change_acls(self, verb, operations, resources):
        """`verb` is --add or --remove. Resources are arguments, such as ["--topic", "a"]."""
        words = [word for operation in operations for word in ("--operation", operation)]
        force = ["--force"] if verb == "--remove" else []
        self._run(
            self.acls, verb, "--allow-principal", f"User:{self.user}", *words, *resources, *force
        )

    @staticmethod
    def _run(tool, *words):
        subprocess.run([*shlex.split(tool), *words], check=True, stdout=subprocess.DEVNULL)
