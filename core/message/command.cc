// The codec of all commands, those of peer.h too. Their fields are in command_fields.h.
#include "core/message/command.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/base/hash.h"
#include "core/message/body.h"
#include "core/message/command_fields.h"
#include "core/message/device_facts.h"

namespace causeway {
namespace {

template <typename Command, typename Level = flat::NoLevel>
void write_command(CommandHeader header, const Command& command, std::string& out,
                   Level level = {}) {
    header.kind = static_cast<CommandKind>(kCommandKinds.number_of(command));
    flat::Append sink(out);
    flat::Writer writer(sink, level);
    fields(writer, std::as_const(header));
    fields(writer, command);
}

bool read_command(ByteReader& in, auto& out) {
    return flat::read<flat::Refuse::kOverflow>(in, out);
}

std::string_view without_router_context(std::string_view command) {
    ByteReader in(command);
    CommandHeader header;
    decode_header(in, header);
    Publish publish;
    flat::Reader<flat::Refuse::kOverflow> reader(in);
    fields_before_tags(reader, publish);
    std::size_t keep = command.size();
    while (!in.at_end()) {
        const std::size_t at = command.size() - in.rest().size();
        const std::uint8_t tag = in.u8();
        in.string();
        if (tag == kTagRouterContext && !in.failed()) {
            keep = at;
        }
    }
    return command.substr(0, keep);
}

}  // namespace

void encode_header(const CommandHeader& header, std::string& out) { flat::write(header, out); }
bool decode_header(ByteReader& in, CommandHeader& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Hello& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Hello& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Open& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Open& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Close& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Close& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Publish& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Publish& out) {
    // The other members are always read, and a whole new Publish would cost more than reading it.
    out.outputs = out.qos0.groups = out.username = out.peer_host = out.device = {};
    out.holder = {};
    out.rule_version = out.cover = 0;
    out.resent = false;
    return read_command(in, out);
}

[[gnu::flatten]] bool decode_without_tags(std::string_view command, CommandHeader& header,
                                          Publish& out) {
    ByteReader in(command);
    flat::Reader<flat::Refuse::kOverflow> reader(in);
    fields(reader, header);
    fields_before_tags(reader, out);
    return !in.failed();
}

void encode(const CommandHeader& header, const PublishRun& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, PublishRun& out) {
    out.cover = 0;
    out.tenant_and_member = {};
    return read_command(in, out);
}

void encode(const CommandHeader& header, const Release& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Release& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Subscribe& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Subscribe& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Unsubscribe& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Unsubscribe& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Ack& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Ack& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Received& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Received& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const NextPage& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, NextPage& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Split& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Split& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Follow& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Follow& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const CampusOrder& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, CampusOrder& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const CoverOrder& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, CoverOrder& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const SpreadOrder& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, SpreadOrder& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const SetQuota& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, SetQuota& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const SubDeviceChanges& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, SubDeviceChanges& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const DevicesSeen& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, DevicesSeen& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const EraseDevices& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, EraseDevices& out) { return read_command(in, out); }
void encode(const ErasedSlice& slice, std::string& out) { flat::write(slice, out); }
bool decode(std::string_view in, ErasedSlice& out) {
    return flat::read<flat::Refuse::kOverflow>(in, out);
}

void encode(const CommandHeader& header, const Reread& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Reread& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const SetClock& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, SetClock& out) { return read_command(in, out); }

void encode(const Covered& covered, std::string& out) { flat::write(covered, out); }
bool decode(std::string_view in, Covered& out) {
    return flat::read<flat::Refuse::kOverflow>(in, out);
}

std::optional<CommandKind> first_command(std::string_view entry, ByteReader& fields) {
    ByteReader frames(entry);
    frames.raw(kEntryHeaderBytes);
    std::string_view command;
    if (!next_frame(frames, command)) {
        return std::nullopt;
    }
    fields = ByteReader(command);
    CommandHeader header;
    return decode_header(fields, header) ? std::optional(header.kind) : std::nullopt;
}

std::optional<CampusOrder> order_in(std::string_view entry) {
    ByteReader fields(std::string_view{});
    CampusOrder order;
    return first_command(entry, fields) == CommandKind::kCampus && decode(fields, order)
               ? std::optional(order)
               : std::nullopt;
}

void encode(const CommandHeader& header, const Crossed& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Crossed& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Barrier& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Barrier& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Readable& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Readable& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const SelfPublish& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, SelfPublish& out) {
    out = SelfPublish{};
    return read_command(in, out);
}

void encode(const CommandHeader& header, const QueueDeclare& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, QueueDeclare& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const QueueSend& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, QueueSend& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const QueueReceive& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, QueueReceive& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const QueueAck& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, QueueAck& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const OutboxDone& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, OutboxDone& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Refused& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Refused& out) {
    out = Refused{};
    return read_command(in, out);
}

void encode(const CommandHeader& header, const StateLimits& command, std::string& out) {
    write_command(header, command, out, command.level);
}
bool decode(ByteReader& in, StateLimits& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const PeerItems& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, PeerItems& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const PeerAcked& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, PeerAcked& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const RecordPut& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, RecordPut& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const RecordDelete& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, RecordDelete& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Announce& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Announce& out) { return read_command(in, out); }

void encode(const CommandHeader& header, const Forget& command, std::string& out) {
    write_command(header, command, out);
}
bool decode(ByteReader& in, Forget& out) { return read_command(in, out); }

void encode_gateway_down(StreamId dead, std::string& out) {
    write_command({}, GatewayDown{dead}, out);
}
bool decode(ByteReader& in, GatewayDown& out) {
    return flat::read<flat::Refuse::kNothingMore>(in, out);
}

void encode_step(std::uint64_t seq, std::string& out, bool quiet) {
    write_command({CommandKind::kStep, 0, seq}, LeaderStep{quiet}, out);
}
bool decode(ByteReader& in, LeaderStep& out) {
    out = LeaderStep{};
    return read_command(in, out);
}

void encode(const CommandHeader& header, const SetLayout& command, std::string& out) {
    LayoutRuns layout{command.self, {}};
    for (std::uint16_t slot = 0; slot < kSlots;) {
        const GroupId owner = command.slots.owner(Slot(slot));
        const std::uint64_t from = slot;
        while (slot < kSlots && command.slots.owner(Slot(slot)) == owner) {
            ++slot;
        }
        layout.runs.push_back({owner, slot - from});
    }
    write_command(header, layout, out);
}
bool decode(ByteReader& in, SetLayout& out) {
    LayoutRuns layout;
    if (!read_command(in, layout)) {
        return false;
    }
    out.self = layout.self;
    std::uint64_t slot = 0;
    for (const auto [owner, slots] : layout.runs) {
        for (const std::uint64_t end = slot + slots; slot < end; ++slot) {
            out.slots.assign(Slot(static_cast<std::uint16_t>(slot)), owner);
        }
    }
    return true;
}

std::uint64_t publisher_of(const Publish& publish) {
    return publish.epoch == 0
               ? 0
               : std::max<std::uint64_t>(hash64(publish.client_id, publish.epoch), 1);
}

std::uint64_t packet_of(const Publish& publish) {
    return publish.packet_id == 0
               ? 0
               : std::max<std::uint64_t>(hash64(publish.client_id) + publish.packet_id, 1);
}

std::uint64_t flow_of(const Publish& publish) {
    return hash64(publish.topic, hash64(publish.client_id)) + (publish.epoch << 2U) + publish.qos;
}

PublishMark mark_of(const Publish& publish) {
    if (publish.packet_id == 0) {
        return {};
    }
    return {packet_of(publish), flow_of(publish),
            hash64(unmarked(publish.body), hash64(publish.topic) + publish.qos), publish.resent};
}

std::uint64_t number_of(std::string_view command) {
    ByteReader in(command);
    CommandHeader header;
    return decode_header(in, header) ? header.seq : 0;
}

void append_routed_publish(std::string_view command, std::string_view outputs,
                           std::uint64_t rule_version, std::string& out, bool with_context,
                           std::string_view holder) {
    out.append(with_context ? command : without_router_context(command));
    const SelfPublish routed{0, outputs, rule_version};
    flat::Append sink(out);
    flat::Writer writer(sink);
    routed_tags(writer, routed, holder_tag(holder));
}

std::string holder_to_log(const Publish& publish, std::string_view outputs) {
    if (publish.device.empty()) {
        return {};
    }
    bool retains = publish.retain;
    ByteReader in(outputs);
    for (RouteOutput output; !retains && next_route_output(in, output);) {
        retains = output.kind == RouteKind::kRepublish && output.retain;
    }
    const DeviceFacts device = retains ? decode_device_facts(publish.device) : DeviceFacts{};
    return device.name.empty() ? std::string() : concat(device.product, "/", device.name);
}

void begin_entry(SetMs time, std::string& out) { flat::write(EntryHead{time}, out); }
bool decode(ByteReader& in, EntryHead& out) { return read_command(in, out); }

void append_frame(std::string_view command, std::string& out) {
    ByteWriter writer(out);
    writer.u32(static_cast<std::uint32_t>(command.size()));
    writer.raw(command);
}

bool next_frame(ByteReader& in, std::string_view& command) {
    if (in.at_end()) {
        return false;
    }
    const std::uint32_t size = in.u32();
    command = in.raw(size);
    return !in.failed();
}

}  // namespace causeway
