# SPDX-License-Identifier: Apache-2.0
"""The broker's mock that librdkafka brings along, on 127.0.0.1; kcat reads from it."""

import ctypes
import subprocess

from harness import need_program

POINTER = ctypes.c_void_p


class Broker:
    def __init__(self, *topics):
        rd = self.rd = ctypes.CDLL("librdkafka.so.1")
        rd.rd_kafka_new.restype = rd.rd_kafka_mock_cluster_new.restype = POINTER
        rd.rd_kafka_mock_cluster_bootstraps.restype = ctypes.c_char_p
        self.client = POINTER(rd.rd_kafka_new(0, None, None, ctypes.c_size_t(0)))
        self.cluster = POINTER(rd.rd_kafka_mock_cluster_new(self.client, 1))
        self.address = rd.rd_kafka_mock_cluster_bootstraps(self.cluster).decode()
        for topic in topics:
            rd.rd_kafka_mock_topic_create(self.cluster, topic.encode(), 1, 1)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.rd.rd_kafka_mock_cluster_destroy(self.cluster)
        self.rd.rd_kafka_destroy(self.client)

    def go_away(self):
        self.rd.rd_kafka_mock_broker_set_down(self.cluster, 1)

    def come_back(self):
        self.rd.rd_kafka_mock_broker_set_up(self.cluster, 1)

    def records(self, topic):
        """[(key, value)]"""
        need_program("kcat")
        data = subprocess.check_output(["kcat", "-Cqe", "-b", self.address, "-t", topic, "-f", "%k %S %s"], timeout=60)
        found = []
        while data:
            key, length, data = data.split(b" ", 2)
            found.append((key.decode(), data[:int(length)]))
            data = data[int(length):]
        return found
