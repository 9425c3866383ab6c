"""A Kafka client that sends exactly what a test says, right or wrong. It shares nothing with the hub's codec.

A schema lists `name:type`. `@3` or `@2-4` behind a name gives its versions, and `=1` its default. `[ ... ]` is a list
of structures, and `[i32]` one of plain values. A response must end where its schema does.
"""
import itertools
import re
import socket
import ssl
import struct

MEMBER = "group:str generation=-1:i32 member:str"
ERRORS = "topics:[ name:str partitions:[ index:i32 error:i16 ] ]"
RESULTS = "throttle:i32 topics:[ name:str error:i16 message:str ]"
RESOURCE = "error:i16 message:str type:i8 name:str"
APIS = {
    "Produce": (
        0, "transaction@3:null acks=-1:i16 timeout=60000:i32 "
        "topics:[ name:str partitions:[ index:i32 records:bytes ] ]",
        "topics:[ name:str partitions:[ index:i32 error:i16 offset:i64 time@2:i64 start@5:i64 "
        "culprits@8:[ index:i32 message:str ] message@8:str ] ] throttle@1:i32"),
    "Fetch": (
        1, "replica=-1:i32 wait:i32 min=1:i32 max=4000000:i32 isolation:i8 session@7:i32 session_epoch@7=-1:i32 "
        "topics:[ name:str partitions:[ index:i32 leader_epoch@9=-1:i32 offset:i64 start@5=-1:i64 max=1048576:i32 ] ] "
        "forgotten@7:[ name:str partitions:[i32] ] rack@11:str",
        "throttle:i32 error@7:i16 session@7:i32 topics:[ name:str partitions:[ index:i32 error:i16 end:i64 stable:i64 "
        "start@5:i64 aborted:[ producer:i64 first:i64 ] preferred@11:i32 records:bytes ] ]"),
    "ListOffsets": (
        2, "replica=-1:i32 isolation@2:i8 topics:[ name:str partitions:[ index:i32 leader_epoch@4=-1:i32 time:i64 ] ]",
        "throttle@2:i32 topics:[ name:str partitions:[ index:i32 error:i16 time:i64 offset:i64 leader_epoch@4:i32 ] ]"),
    "Metadata": (
        3, "topics@0-8:[str] topics@9:[ id@10:uuid name:str ] create@4:i8 cluster_operations@8:i8 "
        "topic_operations@8:i8",
        "throttle@3:i32 brokers:[ node:i32 host:str port:i32 rack@1:str ] cluster@2:str controller@1:i32 "
        "topics:[ error:i16 name:str id@10:uuid internal@1:i8 partitions:[ error:i16 index:i32 node:i32 "
        "leader_epoch@7:i32 replicas:[i32] in_sync:[i32] offline@5:[i32] ] operations@8:i32 ] operations@8:i32"),
    "OffsetCommit": (
        8, f"{MEMBER} instance@7:null retention@2-4=-1:i64 "
        "topics:[ name:str partitions:[ index:i32 offset:i64 leader_epoch@6=-1:i32 metadata:null ] ]",
        f"throttle@3:i32 {ERRORS}"),
    "OffsetFetch": (
        9, "group:str topics@0-5:[ name:str partitions:[ index:i32 ] ] topics@6:[ name:str partitions:[i32] ] "
        "stable@7:i8",
        "throttle@3:i32 topics:[ name:str partitions:[ index:i32 offset:i64 leader_epoch@5:i32 metadata:str "
        "error:i16 ] ] error@2:i16"),
    "FindCoordinator": (10, "key:str type@1:i8", "throttle@1:i32 error:i16 message@1:str node:i32 host:str port:i32"),
    "JoinGroup": (
        11, "group:str session=120000:i32 rebalance@1=120000:i32 member:str instance@5:null type:str "
        "protocols:[ name:str metadata:bytes ]",
        "throttle@2:i32 error:i16 generation:i32 protocol:str leader:str member:str "
        "members:[ member:str instance@5:str metadata:bytes ]"),
    "Heartbeat": (12, f"{MEMBER} instance@3:null", "throttle@1:i32 error:i16"),
    "LeaveGroup": (13, "group:str member@0-2:str members@3:[ member:str instance:null ]",
                   "throttle@1:i32 error:i16 members@3:[ member:str instance:str error:i16 ]"),
    "SyncGroup": (14, f"{MEMBER} instance@3:null assignments:[ member:str assignment:bytes ]",
                  "throttle@1:i32 error:i16 assignment:bytes"),
    "DescribeGroups": (
        15, "groups:[str] operations@3:i8",
        "throttle@1:i32 groups:[ error:i16 name:str state:str type:str protocol:str members:[ member:str "
        "instance@4:str client:str host:str metadata:bytes assignment:bytes ] operations@3:i32 ]"),
    "ListGroups": (16, "states@4:[str]", "throttle@1:i32 error:i16 groups:[ name:str type:str state@4:str ]"),
    "SaslHandshake": (17, "mechanism:str", "error:i16 mechanisms:[str]"),
    "ApiVersions": (18, "", "error:i16 apis:[ key:i16 min:i16 max:i16 ] throttle@1-2:i32"),
    "CreateTopics": (
        19, "topics:[ name:str count=1:i32 factor=1:i16 assignments:[ index:i32 nodes:[i32] ] "
        "configs:[ name:str value:null ] ] timeout=60000:i32 validate:i8", RESULTS),
    "DeleteTopics": (20, "topics:[str] timeout=60000:i32", "throttle:i32 topics:[ name:str error:i16 ]"),
    "DeleteRecords": (21, "topics:[ name:str partitions:[ index:i32 offset:i64 ] ] timeout=60000:i32",
                      "throttle:i32 topics:[ name:str partitions:[ index:i32 start:i64 error:i16 ] ]"),
    "InitProducerId": (22, "transaction:null timeout=60000:i32 producer@3=-1:i64 epoch@3=-1:i16",
                       "throttle:i32 error:i16 producer:i64 epoch:i16"),
    "DescribeConfigs": (
        32, "resources:[ type=2:i8 name:str keys:[str] ] synonyms:i8 documentation@3:i8",
        f"throttle:i32 resources:[ {RESOURCE} configs:[ name:str value:str fixed:i8 source:i8 secret:i8 "
        "synonyms:[ name:str value:str source:i8 ] value_type@3:i8 documentation@3:str ] ]"),
    "AlterConfigs": (33, "resources:[ type=2:i8 name:str configs:[ name:str value:null ] ] validate:i8",
                     f"throttle:i32 resources:[ {RESOURCE} ]"),
    "SaslAuthenticate": (36, "bytes:bytes", "error:i16 message:str bytes:bytes lifetime@1:i64"),
    "CreatePartitions": (
        37, "topics:[ name:str count:i32 assignments:[ nodes:[i32] ] ] timeout=60000:i32 validate:i8", RESULTS),
    "DeleteGroups": (42, "groups:[str]", "throttle:i32 groups:[ name:str error:i16 ]"),
    "IncrementalAlterConfigs": (
        44, "resources:[ type=2:i8 name:str configs:[ name:str operation:i8 value:null ] ] validate:i8",
        f"throttle:i32 resources:[ {RESOURCE} ]"),
    "OffsetDelete": (47, "group:str topics:[ name:str partitions:[ index:i32 ] ]", f"error:i16 throttle:i32 {ERRORS}"),
}
# From these versions on, lengths are varints, and each header and structure ends in an empty list of tagged fields.
FLEXIBLE = {"Metadata": 9, "OffsetFetch": 6, "ListGroups": 3, "InitProducerId": 2}
WIDTHS = {"i8": 1, "i16": 2, "i32": 4, "i64": 8, "uuid": 16}
CLOSED = "closed"


def shape_of(words, version):
    """A structure is a dict of (shape, default), a list is [shape], and any other type is its name."""
    shape = {}
    for word in itertools.takewhile("]".__ne__, words):
        name, first, last, default, kind = re.fullmatch(r"(\w+)(?:@(\d+)-?(\d*))?(?:=(.+))?:(.+)", word).groups()
        empty = int(default or 0) if kind in WIDTHS else None if kind == "null" else b""
        if kind.startswith("["):
            kind = [shape_of(words, version) if kind == "[" else kind[1:-1]]
        if int(first or version) <= version <= int(last or version):
            shape[name] = kind, empty
    return shape


def is_flexible(api, version):
    return version >= FLEXIBLE.get(api, version + 1)


def pack(shape, value, flexible=False):
    if isinstance(shape, dict):
        fields = (pack(kind, value.get(name, default), flexible) for name, (kind, default) in shape.items())
        return b"".join(fields) + b"\0" * flexible
    if isinstance(shape, str) and shape in WIDTHS:
        return value.to_bytes(WIDTHS[shape], "big", signed=True)
    value = value.encode() if isinstance(value, str) else value
    size = -1 if value is None else len(value)
    length = unsigned_varint(size + 1) if flexible else pack("i16" if shape in ("str", "null") else "i32", size)
    if isinstance(shape, list):
        return length + b"".join(pack(shape[0], one, flexible) for one in value or [])
    return length + (value or b"")


def unpack(shape, rest, flexible=False):
    """Takes the value off the front of the bytearray."""
    def take(size):
        assert size <= len(rest), "the response is cut short"
        taken = bytes(rest[:size])
        del rest[:size]
        return taken

    def take_varint():
        byte, = take(1)
        return byte if byte < 0x80 else byte - 0x80 + 0x80 * take_varint()

    if isinstance(shape, dict):
        fields = {name: unpack(kind, rest, flexible) for name, (kind, _) in shape.items()}
        assert not flexible or take_varint() == 0, "the response has tagged fields"
        return fields
    if isinstance(shape, str) and shape in WIDTHS:
        return int.from_bytes(take(WIDTHS[shape]), "big", signed=True)
    size = take_varint() - 1 if flexible else unpack("i16" if shape == "str" else "i32", rest)
    if isinstance(shape, list):
        return [unpack(shape[0], rest, flexible) for _ in range(size)]
    return None if size < 0 else take(size).decode() if shape == "str" else take(size)


def frame(key, version, body=b"", number=0):
    return pack("bytes", struct.pack(">hhi", key, version, number) + pack("str", "raw") + body)


def request(api, version, number=0, **fields):
    key, schema, _ = APIS[api]
    flexible = is_flexible(api, version)
    body = pack(shape_of(iter(schema.split()), version), fields, flexible)
    return frame(key, version, b"\0" * flexible + body, number)


def at(topic, index=0, **fields):
    """The `topics` of a request about one partition."""
    return [{"name": topic, "partitions": [{"index": index, **fields}]}]


def only(response):
    """The one partition of a response."""
    (topic,) = response["topics"]
    (partition,) = topic["partitions"]
    return partition


def crc_of_byte(crc):
    for _ in range(8):
        crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc


CRCS = [crc_of_byte(byte) for byte in range(256)]


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc = CRCS[(crc ^ byte) & 0xFF] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


def unsigned_varint(number):
    out = b""
    while number > 0x7F:
        number, out = number >> 7, out + bytes([number & 0x7F | 0x80])
    return out + bytes([number])


def varint(number):
    return unsigned_varint(number << 1 ^ number >> 63)


def record(delta, value, key=None):
    """Its time is 10 ms after that of the record before."""
    def sized(data):
        return varint(-1) if data is None else varint(len(data)) + data
    return sized(b"\0" + varint(10 * delta) + varint(delta) + sized(key) + sized(value) + varint(0))


def batch(*values, key=None, time=1_700_000_000_000, stamp=(-1, -1, -1), attributes=0, squeeze=bytes, **lies):
    """`stamp` is producer, epoch and sequence. The lies are `count`, `last`, `latest`, `crc` and `magic`."""
    last = len(values) - 1
    covered = struct.pack(">hiqqqhii", attributes, lies.get("last", last), time, lies.get("latest", time + 10 * last),
                          *stamp, lies.get("count", len(values)))
    covered += squeeze(b"".join(record(delta, value, key) for delta, value in enumerate(values)))
    return struct.pack(">qiibI", 0, len(covered) + 9, -1, lies.get("magic", 2),
                       lies.get("crc", crc32c(covered))) + covered


def batches_in(records):
    """The base offset of each whole batch, and its bytes from the magic on."""
    found = []
    while len(records or b"") >= 12 and len(records) >= (size := 12 + int.from_bytes(records[8:12], "big")):
        found.append((int.from_bytes(records[:8], "big"), records[16:size]))
        records = records[size:]
    return found


class Wire:
    """One connection to the first address of a rig.kafka.Access."""

    def __init__(self, access, log_in=True, timeout_s=120):
        self.socket = socket.create_connection(access.addresses[0], timeout=timeout_s)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if access.ca:
            context = ssl.create_default_context(cafile=access.ca)
            self.socket = context.wrap_socket(self.socket, server_hostname=access.addresses[0][0])
        self.input = self.socket.makefile("rb")
        self.plain = f"\0token\0{access.password}"
        self.numbers = itertools.count(1)
        if log_in and access.password:
            assert self.ask("SaslHandshake", 1, mechanism="PLAIN")["error"] == 0
            assert self.ask("SaslAuthenticate", 1, bytes=self.plain)["error"] == 0

    def exchange(self, data=b""):
        """Sends the bytes, and returns the next frame or CLOSED."""
        try:
            self.socket.sendall(data)
            length = self.input.read(4)
            return bytearray(self.input.read(int.from_bytes(length, "big"))) if length else CLOSED
        except (ConnectionError, ssl.SSLError):
            return CLOSED

    def response(self, api, version, number=0, data=b""):
        if (rest := self.exchange(data)) == CLOSED:
            return CLOSED
        flexible = is_flexible(api, version)
        header = unpack({"number": ("i32", 0)}, rest, flexible)
        assert header["number"] == number, "the response is to another request"
        response = unpack(shape_of(iter(APIS[api][2].split()), version), rest, flexible)
        assert not rest, f"{api} {version} has {len(rest)} bytes too many"
        return response

    def ask(self, api, version, **fields):
        number = next(self.numbers)
        return self.response(api, version, number, request(api, version, number, **fields))

    def produce(self, topic, records, index=0, version=8, **fields):
        return only(self.ask("Produce", version, topics=at(topic, index, records=records), **fields))

    def fetch(self, topic, offset, index=0, version=11, **fields):
        return only(self.ask("Fetch", version, topics=at(topic, index, offset=offset), **fields))

    def offset(self, topic, time, index=0, version=5):
        return only(self.ask("ListOffsets", version, topics=at(topic, index, time=time)))

    def create(self, topic, configs=None, version=4, validate=0, **fields):
        """Returns the error."""
        wanted = {"name": topic, "configs": [{"name": k, "value": v} for k, v in (configs or {}).items()], **fields}
        return self.ask("CreateTopics", version, topics=[wanted], validate=validate)["topics"][0]["error"]
