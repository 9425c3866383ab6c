"""Payloads of Sparkplug B with one metric, an Int32 whose alias is 1."""
EACH_METRIC = ("FOREACH decode(payload, 'sparkplug').metrics AS m DO topic, m.name, m.value"
               " FROM 'spBv1.0/+/NDATA/#', 'spBv1.0/+/DDATA/#'")


def _payload(metric):
    return bytes([0x12, len(metric)]) + metric


def birth(name):
    return _payload(bytes([0x0A, len(name)]) + name.encode() + b"\x10\x01\x20\x03")


def data(negative):
    bits = negative % 2**32
    return _payload(b"\x10\x01\x50" + bytes(bits >> at & 0x7F | (0x80 if at < 28 else 0) for at in range(0, 35, 7)))
