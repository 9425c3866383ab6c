"""Each limit of the manual has a case that uses it up, a test of the bound that keeps clients below it, or a reason
why one client harms no other through it.

A name below is the beginning of one row of docs/reference/limits.md, of docs/internals/bounds.md or of a CoAP limit,
or a key of docs/reference/configuration.md.
"""
import pathlib
import re
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
# Their rows need no entry, unless they speak of a set, a loop or a node.
NOT_SHARED = {"A connected client", "The Kafka sink", "Work that is done in slices", "Limits"}

USED_UP = {
    "budgets_test.py": {
        "test_retained_messages": "limits.retained_messages_max",
        "test_retained_bytes": "limits.retained_bytes_max",
        "test_sessions": "limits.sessions_max",
        "test_inboxes": "limits.all_inboxes_bytes_max",
        "test_records_of_devices": "limits.records_max",
        "test_shadows": "limits.records_bytes_max",
        "test_what_rules_fill": "limits.queue_messages_max | limits.queue_bytes_max | limits.outbox_messages_max | "
                                "limits.outbox_bytes_max | limits.parked_bytes_max",
        "test_bytes_of_streams": "limits.streams_bytes_max",
        "test_queues": "queues; fan-out topics",
        "test_consumer_groups": "groups | members with their metadata | offsets, each",
        "test_connections": "connections of devices | limits.connections_max",
        "test_long_polls": "connections of apps | api.connections_max",
        "test_streams_and_partitions": "streams; their partitions"},
    "budgets_disk_test.py": {"test_queues_leave_room_on_the_disk": "store.disk_reserve_bytes",
                             "test_remembered_ids_leave_room_on_the_disk": "deduplication ids"},
    "budgets_logins_test.py": {
        "test_requests_to_the_login_service": "auth.http_requests_max | requests to the login",
        "test_the_rate_of_new_connections": "limits.accept_rate_max",
        "test_the_rate_of_an_address": "limits.address_rate_max",
        "test_passwords_that_wait_for_their_hash": "auth.password_queue_max",
        "test_connects_that_wait_for_the_core":
            "limits.connects_in_flight_max | limits.connect_queue_max | queued CONNECTs",
        "test_open_files": "the store's table | the write-ahead log | the audit log, file | links to other nodes | "
                           "the API, when | HTTP requests of sinks",
        "test_coap_clients_that_have_not_proven_their_address": "unproven clients",
        "test_the_rate_of_registrations": "registration.address_rate_max",
        "test_connections_for_registrations": "connections for registrations",
        "test_registrations_that_are_remembered": "registrations remembered",
        "test_tokens": "products, bans"},
    "budgets_time_test.py": {
        "test_a_flood_for_sessions_in_another_set": "messages and outputs of rules that wait",
        "test_a_flood_for_sessions_in_its_own_set": "copies that the publishes",
        "test_retained_publishes_that_wait_for_their_owner": "retained publishes that wait",
        "test_shared_filters_that_hold_up_a_split": "in a set that is to split"},
    "budgets_node_test.py": {
        "test_connections_that_say_nothing": "limits.half_open_max | limits.lobby_max",
        "test_handshakes_that_stall": "limits.tls_handshakes_max",
        "test_connects_that_arrive_in_part": "partly received packets",
        "test_a_device_that_has_a_wrong_password": "auth.address_failures_max | auth.identity_failures_max",
        "test_requests_that_arrive_in_part": "bytes of the API's requests | all requests together",
        "test_event_streams": "event streams",
        "test_kafkas_requests": "Kafka's requests | requests and unread responses",
        "test_look_ups_of_queues": "look-ups of queues",
        "test_appends": "records that wait to be appended",
        "test_endpoints_that_never_answer": "a node's requests to the endpoints"},
    "client_memory_test.py": {"test_different_messages_wait_on_the_disk":
                              "limits.client_memory_bytes_max | deferred messages that a loop"},
    "budgets_sets_test.py": {
        "test_a_flood_of_a_device": "a loop's unanswered | QoS 0 messages that a loop has passed",
        "test_refusals_that_are_remembered": "refused publishes that are remembered",
        "test_inboxes_that_refuse_publishers": "full inboxes that refuse",
        "test_hints_of_spread_prefixes": "hints | filters of one form | refusals that the owner hands"},
    "budgets_waits_test.py": {
        "test_subscribes_that_wait_for_another_set": "SUBSCRIBEs that wait",
        "test_clients_that_wait_for_another_set": "clients that wait for another set",
        "test_records_that_wait_for_their_stream": "records that wait for the definition",
        "test_large_events_that_wait_for_rules": "events, wills and later runs",
        "test_only_the_offenders_events_are_dropped": "events that a set keeps"},
    "downloads_test.py": {
        "test_a_crowd_shares_reads_and_the_cache_keeps_its_bound": "downloads.cache_bytes_max",
        "test_slow_readers_are_bounded_and_stalled_ones_end": "downloads.connections_max",
        "test_a_paced_download_outlasts_the_login_timeout_and_ends_with_its_command": "downloads.bytes_rate_max"},
    "budgets_core_test.py": {"test_births": "Sparkplug births", "test_producers": "pairs of idempotent"},
    "standby_test.py": {"test_neighbours_go_on_beside_a_device_that_fills_the_way": "limits.ways_bytes_max",
                        "test_a_long_outage_fills_the_partner": "limits.standby_bytes_max"},
    "budgets_stalls_test.py": {"test_fetches_that_wait_for_the_disk": "fetches that wait",
                               "test_records_that_wait_for_the_audit_log": "records that wait for the audit"},
    "budgets_replays_test.py": {"test_cleared_topics": "cleared retained topics",
                                "test_entries_with_refusals": "entries with refusals"},
}

# No client reaches these. The test is of the bound that comes first, and test_the_bounds_come_first has the numbers.
KEPT_BELOW = {
    "../cluster/sets/peer_channel_test.cc": {"SendsAWindowOnceTheReceiverHasAnswered": "frames that a leader"},
    "../gateway/devices/server/lookups_test.cc": {"AnAbandonedLoginKeepsItsHalfOpenPlace": "lookups of devices"},
}

HARMLESS = {
    "It bounds one connection, request or message, and only that is refused.":
        "bytes received before | a WebSocket upgrade | a PROXY header | an extended auth | a packet before CONNACK | "
        "a login's wait | address, client id, name | an endpoint's answer | one batch for a fan-out | "
        "headers of a record | batches that one fetch | a request before the login | items in all lists | "
        "a batch when it is inflated | Produce requests | responses that a client | records in the response | "
        "lookups and commands | one join, sync | metadata of an offset | name of a group | instance id | "
        "session timeout | members in one response | JSON values | the body of a request | the headers of a request | "
        "the time to send | a point for InfluxDB | the key of an object | retained messages that a client has not | "
        "the JSON of such a request | "
        "the conditions of a search | a page of a search | a shadow's value that a search | "
        "the names of all shared | limits.packet_bytes_max | limits.topic_bytes_max | limits.topic_levels_max | "
        "limits.topic_aliases_max | limits.receive_maximum | limits.inflight_max | limits.output_bytes_max | "
        "limits.connect_timeout_s | limits.kafka_idle_timeout_s | limits.packet_timeout_s | limits.keep_alive_max_s | "
        "listeners[].inflight_bytes_max | listeners[].tls_record_bytes_max | auth.jwt_lifetime_max_s | "
        "auth.hmac_age_max_s | limits.rule_steps_max | limits.rule_memory_bytes_max | limits.rule_output_bytes_max",
    "Each device, session, queue, stream or group has its own.":
        "the requests of one device | the certificates in a device | the revoked certificates of one | "
        "a device's further | a device's clients | subscriptions of a fan-out | owner, rights, labels | "
        "partitions of a stream | members of a group | a compressed batch | limits.publish_rate_max | "
        "limits.publish_bytes_rate_max | limits.client_rate_max | auth.flapping_max | limits.inbox_messages_max | "
        "limits.inbox_bytes_max | limits.subscriptions_per_session_max | limits.session_expiry_max_s | "
        "limits.session_abandoned_after_s",
    "It is the rate of a quota, which only its owner pays.":
        "devices, by MQTT | the API's publishes | Kafka's Produce",
    "Only operators, their rules or the nodes use it.":
        "revoked certificates of other CAs | the factory CAs | issuers | an answer from crl_url | "
        "a stored file; unfinished | "
        "devices in one request to erase | "
        "backfills that run | backfills that a set | spread prefixes | a page of clients | what is shown of one | "
        "long names that | a device's record | the tags of a device | a version of rules | the versions of rules | "
        "the configuration file | a row or line | devices in one import | import requests | devices that an import | "
        "clear passwords | quotas; the name | the pause of the sets | backups in progress | the pause of apply | "
        "folders of causeway apply | silenced alarms | series of a metric that names queues | "
        "a table that is being | the silence of a set | the wait of a returning | running traces | a trace | "
        "traces that have ended | requests for stories | reads of backups | certificates in a backup | "
        "a file of certificates | what a node keeps on its disk | an arriving snapshot | "
        "free space during | nodes of a cluster | nodes with the role | sets | the number of a set | calls that wait | "
        "connections that a node relays | rules whose state | deliveries read ahead | messages that have come by | "
        "messages in flight to a broker | the log that is kept | limits.loops | limits.park_failures",
    "What is forgotten is a cache, and is read or computed again.":
        "verified passwords | cached devices | cached answers | queue messages in a node's memory | "
        "messages that are stored once | store.cache_bytes",
    "What is forgotten served diagnosis, and no client is refused.":
        "events in the history | failing endpoints that | failures of rules | log lines about | log lines that | "
        "alarms | losses | steps of one traced | steps of one message | limits.history_events_max | "
        "trace.messages_per_s_max | trace.ring_bytes | audit.file_bytes_max | audit.files_max | "
        "devices whose last seen | events of devices that wait | stored events of a device",
    "A guard forgets or delays less, and refuses nobody for it.":
        "refusals of wrong passwords | addresses, identities | addresses and client ids",
    "It cuts work into pieces, and the rest follows.":
        "messages that the receives | batches that one step | bytes that a loop checks | answers and deliveries of | "
        "records that one command | jobs that a node works | keys of one pass | publishes of one client that | "
        "commands that a leader gathers | QoS 0 messages that an entry | deliveries that one entry | "
        "subscribers' acknowledgements | checking queues for alarms | writing to sockets | "
        "accepting connections | limits.tls_handshakes_per_turn | wal.segment_bytes | wal.bytes_max | "
        "wal.sync_max_count | wal.sync_max_bytes | store.write_buffer_bytes | store.flush_bytes",
    "It paces the stage before it, and clients feel it only as a loop's unanswered commands.":
        "entries that are proposed | entries that a follower | entries that are sent | those of them that are sent | "
        "bytes that a relay | bytes from another node | CONNECTs, SUBSCRIBEs",
    "A slow or absent node, link, disk or loop fills it, and then all its clients suffer from that.":
        "QoS 0 messages that wait for another | frames queued | "
        "answers and deliveries that each | deliveries that wait for a slow loop on the | the same | "
        "deliveries that wait for a slow loop on any | deliveries that wait for a loop | "
        "a request for a certificate | a session that can only enrol | an ownership token",
    "test_large_messages_for_many_clean_sessions tries with 600 MB, and closes no neighbour.": "what one entry sends",
    "It is a gateway's own, and grows only with the devices that are bound to it.":
        "the sub-devices that are online | the devices that are or were bound | the subscriptions of a gateway",
    "A gateway has one request at a time, and others only wait for their turn.":
        "the devices in one request of a gateway | the records that one loop reads",
    "Further filters are folded, and nobody is refused.": "limits.unfolded_filters_max",
    "Only readers of the manual are refused, and manual_test.py uses it up.": "bytes of the manual",
    "Each device and claim has a rate, so only a crowd fills it, and that asks again.": "the requests at one node",
    "The kernel makes a client repeat its SYN.": "limits.listen_backlog",
}


def rows_of(text):
    """The heading above each row of a table, its first cell without markup, and its second."""
    heading, lines = "", text.splitlines()
    for line, following in zip(lines, [*lines[1:], ""]):
        if line.startswith("#"):
            heading = line.lstrip("# ")
        elif line.startswith("| ") and not following.startswith("|-"):
            yield heading, *re.sub(r"\[([^][]+)\]\([^)]*\)", r"\1", line[2:]).replace("`", "").split(" | ")[:2]


def limits():
    def page(name):
        return rows_of((ROOT / "docs" / name).read_text())
    fixed = [*page("reference/limits.md"), *page("internals/bounds.md"),
             *(row for row in page("devices/coap.md") if row[0] == "Limits")]
    return [what for heading, what, limit in fixed
            if heading not in NOT_SHARED or re.search(r"\b(a|each) (set|loop|node)\b", f"{what} {limit}", re.I)] + [
        key for _, key, _ in page("reference/configuration.md")
        if re.fullmatch(r"limits\.\w+|(?!alarms)\S+(_max|_max_\w+|_bytes)", key)]


def constant(file, name):
    return int(re.search(rf"\b{name} = ([\d']+);", (ROOT / file).read_text())[1].replace("'", ""))


class Budgets(unittest.TestCase):
    FILES = [*USED_UP.items(), *KEPT_BELOW.items()]

    def test_each_limit_has_one_entry(self):
        left = limits()
        lists = [names for cases in (*(cases for _, cases in self.FILES), HARMLESS)
                 for names in cases.values()]
        for name in " | ".join(lists).split(" | "):
            found = [name] if name in left else [what for what in left if what.startswith(name)]
            with self.subTest(name):
                self.assertEqual(len(found), 1, found)
                left.remove(found[0])
        self.assertEqual(left, [])

    def test_the_cases_exist(self):
        for file, cases in self.FILES:
            source = (ROOT / "test/e2e" / file).read_text()
            self.assertEqual([case for case in cases if not re.search(rf"(def |, ){case}[()]", source)], [], file)

    def test_the_bounds_come_first(self):
        self.assertLess(constant("cluster/sets/node_view.h", "window_frames"),
                        constant("cluster/sets/peer_arrivals.cc", "kDeferredFramesMax"))
        readers = [("gateway/access/transport/options.h", "half_open_max"),
                   ("gateway/calls/set_client.cc", "kReadingMax"),
                   ("gateway/access/transport/recheck.cc", "kLookupsMax"),
                   ("gateway/access/identity/password_logins.cc", "kChangedDeviceReadsMax")]
        self.assertLess(sum(constant(*one) for one in readers), constant("core/message/records.h", "kRecordReadsMax"))


if __name__ == "__main__":
    unittest.main()
