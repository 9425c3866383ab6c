"""The page of the metrics, from the help texts and the series in an answer to GET /metrics."""
import dataclasses
import re

from manual.markup import escaped, table

# The title of each section, how the names of its metrics go on after "causeway_", and what holds for all of them.
# A metric belongs to the first section that fits. The first section takes those that fit none.
SECTIONS = [
    ("The node", "$", ""),
    ("Old names", "wal_sync_us|wal_waiting_ms",
     "These were released in other units than seconds, and stay so that dashboards and alerts keep working. "
     "`promtool check metrics` objects to these two names only. `GET /metrics?old_names=false` leaves them out, and "
     'so does `params: {old_names: ["false"]}` in a scrape job.'),
    ("Latencies", r"\w+_duration_seconds",
     "These are histograms in seconds, with buckets from 50 µs to 10 s. Every event is counted. This query gives "
     "the 99th percentile of a cluster:\n\n"
     "    histogram_quantile(0.99, sum by (le) (rate(causeway_publish_duration_seconds_bucket[5m])))"),
    ("Connections and messages",
     "connect|accept_|lobby_|commands_held|pacing_|tls_|auth_|password|publishes_|filters_|deliveries_|limits_|"
     "received_|reading_|last_seen_|kafka_", ""),
    ("Downloads", "download_", "Each node counts [the files that it sends](../devices/firmware.md) since its start."),
    ("What ends", "certificate_end|ca_end|revocation_list_end|device_certificates",
     "[Watch what ends](../devices/certificates.md#watch-what-ends) says when the hub warns of these."),
    ("The process", "process_|build_|cpu_|memory_|disk_", ""),
    ("Stored data",
     "sessions|subscriptions|interests|retained_|inbox_|queue_|outbox_|sink_deliveries|devices|self_|lost_|way_|"
     "between_",
     "Only the leader of a set reports these, so a sum over all nodes counts everything once. The counters are "
     "stored, and survive a restart. A leader whose store stands still, as on a full disk, reports 0. Both halves "
     "of a split count what they began with as made, and the other's share as moved."),
    ("Sinks, bridges and pushes", "sink_|bridge_|push_", "Each node counts its own requests since its start."),
    ("Load and growth", "set_bytes|set_load|growth_",
     "Only the leader of the control group has the metrics of growth, which it takes when the alarms look."),
    ("A second campus", "campus_", "Core nodes ask the leader of the control group for the lag once a second."),
    ("Standby sets", "standby_", ""),
    ("Streams", "streams_", "These are of the sets that the node leads, and survive restarts."),
    ("Single streams and consumer groups", "stream|consumer_|set_streams",
     "Only the leader of the control group has these, while there is a stream. It counts when the alarms look, and "
     "keeps its last figures while a set does not answer. Only the 500 largest streams and the 500 largest lags get "
     "series."),
    ("Budgets and owners", "budget_|owner_|usage_|quota_",
     "Every node has the connections and the hits of quotas of its own clients. Only the leader of the control group "
     "has the others, which are of the whole hub, and reads them when the alarms look. In each budget, the 20 largest "
     "owners get series, and so do the 20 that are nearest to their quotas. What has no owner is `(none)`."),
    ("Shadows and commands", "shadows|commands_", "These are of the sets that the node leads, and survive restarts."),
    ("Metrics of traces", "trace", ""),
    ("Metrics of rules", "rule_",
     "The nodes that lead sets have these counters. They begin at 0 when rules are activated."),
]


@dataclasses.dataclass
class Metric:
    meaning: str
    labels: dict[str, list[str]]  # A label that the help text names has no list of values.
    named: list[str]
    kind: str = ""


def read_metrics(text: str) -> dict[str, Metric]:
    metrics = {}
    for name, help_text in re.findall(r"^# HELP (\w+) (.*)", text, re.MULTILINE):
        meaning, _, labels = help_text.partition(". Labels: ")
        named = re.findall(r"\w+", labels)
        metrics[name] = Metric(meaning, {label: [] for label in named}, named)
    for name, kind in re.findall(r"^# TYPE (\w+) (\w+)", text, re.MULTILINE):
        metrics[name].kind = kind
    for name, labels in re.findall(r"^(\w+)\{(.*)\} \S+$", text, re.MULTILINE):
        metric = metrics.get(name) or metrics[name.rpartition("_")[0]]  # a part of a histogram
        for label, value in re.findall(r'(\w+)="((?:[^"\\]|\\.)*)"', labels):
            if label != "le" and label not in metric.named and value not in metric.labels.setdefault(label, []):
                metric.labels[label].append(value)
    return metrics


def row_of(name: str, metric: Metric) -> list[str]:
    labels = "; ".join(f"`{label}`" + (": " + ", ".join(values)) * bool(values)
                       for label, values in metric.labels.items())
    meaning = re.sub(r"\b[a-z]+[._][a-z0-9_.]*[a-z0-9]\b", r"`\g<0>`", metric.meaning)
    return [f"`{name}`", metric.kind, labels, escaped(meaning) + "."]


def page(text: str) -> str:
    rows: dict[str, list[list[str]]] = {title: [] for title, _, _ in SECTIONS}
    for name, metric in sorted(read_metrics(text).items()):
        fitting = (title for title, pattern, _ in SECTIONS if re.match(pattern, name.removeprefix("causeway_")))
        rows[next(fitting, SECTIONS[0][0])].append(row_of(name, metric))
    # Old names are matched early, and shown last.
    shown = sorted(SECTIONS, key=lambda section: section[0] == "Old names")
    return "\n\n".join(part for title, _, note in shown
                       for part in (f"## {title}", note, table(["metric", "type", "labels", "meaning"], rows[title]))
                       if part)
