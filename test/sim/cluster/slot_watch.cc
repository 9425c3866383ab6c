#include "test/sim/cluster/slot_watch.h"

#include <algorithm>

#include "core/message/body.h"
#include "core/message/cover.h"
#include "core/message/run.h"
#include "test/sim/cluster/checker.h"

namespace causeway::sim {
namespace {

// Returns whether the entry has a QoS 0 publish that is neither retained nor has outputs of rules.
bool logs_plain_qos0(std::string_view entry) {
    ByteReader frames(entry.substr(std::min(entry.size(), kEntryHeaderBytes)));
    for (std::string_view bytes; next_frame(frames, bytes);) {
        ByteReader in(bytes);
        CommandHeader header;
        if (Publish one; decode_header(in, header) && header.kind == CommandKind::kPublish &&
                         decode(in, one) && one.outputs_only && !one.retain &&
                         one.outputs.empty()) {
            return true;
        }
    }
    return false;
}

}  // namespace

std::vector<SlotWatch::Routed> SlotWatch::new_commands(const state::Machine& machine,
                                                       std::string_view entry) {
    std::vector<Routed> all;
    ByteReader frames(entry.substr(std::min(entry.size(), kEntryHeaderBytes)));
    for (std::string_view bytes; next_frame(frames, bytes);) {
        ByteReader in(bytes);
        CommandHeader header;
        if (!decode_header(in, header) ||
            header.seq <= machine.stream_position(header.stream).value_or(header.seq)) {
            continue;
        }
        if (CoverOrder order; header.kind == CommandKind::kCover && decode(in, order)) {
            returns_ += order.action == CoverOrder::Action::kReturn ? 1 : 0;
        }
        // What a partner takes is performed again by the set that it is for.
        if (Open open; header.kind == CommandKind::kOpen && decode(in, open)) {
            all.push_back({header, open.client_id, open.client_id});
        } else if (Publish one;
                   header.kind == CommandKind::kPublish && decode(in, one) && one.cover == 0) {
            all.push_back({header, one.client_id, one.qos == 2 ? one.client_id : one.key(),
                           one.epoch, one.body, returns_});
        } else if (PublishRun run;
                   header.kind == CommandKind::kRun && decode(in, run) && run.cover == 0) {
            for (RunReader reader(header, run); reader.next();) {
                all.push_back({reader.header(), run.client_id, reader.publish().key(), run.epoch,
                               reader.publish().body, returns_});
            }
        }
    }
    return all;
}

std::string SlotWatch::judge(const Routed& command, state::Outputs& out) {
    std::vector<CommandResult>& results = out.stream(command.header.stream).results;
    const auto result = std::ranges::find(results, command.header.seq, &CommandResult::seq);
    if (result == results.end() ||
        (result->code != ResultCode::kOk && result->code != ResultCode::kLater)) {
        return "";
    }
    result->code = ResultCode::kDuplicate;  // The entry may hold the command once more.
    const std::string client_id{command.client_id};
    std::uint64_t& newest = newest_epochs_[client_id];
    if (OpenAnswer answer;
        command.header.kind == CommandKind::kOpen && decode(result->detail, answer)) {
        newest = answer.epoch;
        clients_[answer.epoch] = client_id;
    } else if (command.epoch != 0 && command.epoch < newest) {
        return "INV-publisher-fence: a former connection of " + client_id + " publishes";
    }
    // A device sends a message once on each connection.
    const std::uint64_t id = command.epoch == 0 ? 0 : id_of(parse_body(command.body).payload);
    // docs/concepts/guarantees.md, "Repeated": it may come again if it was under way when a cover
    // began.
    const auto [taken, first] = taken_.try_emplace({command.epoch, id}, command.returns);
    if (id != 0 && !first && taken->second == command.returns) {
        return "INV-one-set-acts: message " + std::to_string(id) + " is taken again";
    }
    return "";
}

std::string SlotWatch::apply(state::Machine& machine, Index index, const SharedBytes& entry) {
    if (logs_plain_qos0(entry.view())) {
        return "INV-qos0-unlogged: a publish is logged that needs no log";
    }
    const auto is_foreign = [&machine](std::string_view key) {
        const SetLayout* layout = machine.layout();
        return layout != nullptr && layout->slots.owner(slot_of(key)) != layout->self;
    };
    const std::vector<Routed> commands = new_commands(machine, entry.view());
    for (const Routed& command : commands) {
        if (is_foreign(command.key)) {
            return std::string("INV-one-set-acts: a command is for ").append(command.key);
        }
    }
    const std::uint32_t sets = machine.split().sets;
    state::Outputs out;
    machine.apply(index, entry, out);
    for (const Routed& command : commands) {
        if (std::string wrong = judge(command, out); !wrong.empty()) {
            return wrong;
        }
    }
    if (sets != machine.split().sets) {
        return "";  // A set divides behind the deliveries of that entry.
    }
    for (const StreamOutputs& stream : out.streams) {
        for (const Delivery& delivery : stream.deliveries) {
            const auto client = clients_.find(delivery.epoch);
            if (client != clients_.end() && is_foreign(client->second)) {
                return "INV-one-set-acts: a delivery is for " + client->second;
            }
        }
    }
    return "";
}

}  // namespace causeway::sim
