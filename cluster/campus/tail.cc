#include "cluster/campus/tail.h"

#include <map>
#include <utility>
#include <variant>

#include <absl/strings/str_cat.h>

#include "cluster/members/problems.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/command_parts.h"
#include "core/message/run.h"
#include "core/streaming/command.h"

namespace causeway::campus {
namespace {

// Effect: calls `visit(header, command)` for each command of a gateway, and each message of a run.
void for_each_command(const TailPage::Entry& entry, auto visit) {
    ByteReader frames(entry.bytes);
    EntryHead head;
    const bool sound = decode(frames, head);
    for (std::string_view command; sound && next_frame(frames, command);) {
        ByteReader in(command);
        CommandHeader header;
        if (!decode_header(in, header) || header.stream == 0) {
            continue;
        }
        AppliedTailCommand one{head.time, header.kind, in.rest()};
        if (PublishRun run; header.kind == CommandKind::kRun && decode(in, run)) {
            one.kind = CommandKind::kPublish;
            for (RunReader reader(header, run); reader.next();) {
                one.publish = reader.publish();
                visit(reader.header(), one);
            }
        } else if (header.kind != CommandKind::kPublish || decode(in, one.publish)) {
            visit(header, one);
        }
    }
}

}  // namespace

TailPage begin_tail_page(const node::SetReplica& held, bool is_first_page, Index& after) {
    TailPage page;
    page.set = held.id();
    const std::string set = node::group_text(held.id());
    after = after ? after : held.split().born;
    if (const Index compacted = held.replica().raft().log().compacted(); compacted > after) {
        page.missing_entries_warnings.push_back(
            absl::StrCat("the log of ", set, " no longer has the entries ", after.value() + 1,
                         " to ", compacted.value()));
        after = compacted;
    }
    if (is_first_page && held.campus().status().unnoted > after) {
        page.missing_entries_warnings.push_back(
            set +
            " has refused too much to note it all, so some of its messages "
            "in the export may have been refused");
    }
    return page;
}

// Entries between a seal and the promotion that lifted it were never applied, and are left out.
void fill_tail_page(const CampusStatus& status, const std::vector<raft::Entry>& entries, Index end,
                    TailPage& page) {
    for (const raft::Entry& entry : entries) {
        const bool sealed =
            status.sealed_last && entry.index > status.sealed_last && entry.index < status.base;
        if (!sealed && !entry.payload.empty()) {
            page.entries.push_back({entry.index, std::string(entry.payload.view())});
        }
        page.next_page_after_index = entry.index < end ? entry.index : Index{};
    }
}

void add_set_state_to_tail_page(const state::Machine& machine, TailPage& page) {
    std::map<streaming::Id, std::string> streams;
    for (TailPage::Entry& entry : page.entries) {
        ByteReader bytes(entry.bytes);
        if (EntryHead head; decode(bytes, head)) {  // Only the set can turn its time into a date.
            std::string dated;
            begin_entry(machine.calendar().date(head.time), dated);
            entry.bytes.replace(0, dated.size(), dated);
        }
        for (const state::UnappliedCommand& one : machine.undone_in(entry.index)) {
            flat::write(one, entry.encoded_unapplied_commands);
        }
        for_each_command(entry, [&](const CommandHeader&, const AppliedTailCommand& one) {
            ByteReader in(one.bytes_after_header);
            streaming::Command command;
            if (one.kind == CommandKind::kStreaming && decode(in, command)) {
                if (const auto* append = std::get_if<streaming::Append>(&command)) {
                    streams[append->partition.stream] =
                        machine.stream_name(append->partition.stream);
                }
            }
        });
    }
    for (auto& [id, name] : streams) {
        page.appended_streams.push_back({id, std::move(name)});
    }
}

// If an entry holds a command twice, the repeat was recorded as not applied. This skips the first
// occurrence instead, which has the same result.
void for_each_applied_command(const TailPage& page,
                              absl::FunctionRef<void(const AppliedTailCommand&)> visit) {
    for (const TailPage::Entry& entry : page.entries) {
        std::multimap<std::pair<StreamId, std::uint64_t>, state::UnappliedCommand> undone;
        for (ByteReader in(entry.encoded_unapplied_commands); !in.at_end() && !in.failed();) {
            state::UnappliedCommand one;
            flat::read<flat::Refuse::kOverflow>(in, one);
            undone.emplace(std::pair(one.command_channel, one.seq), std::move(one));
        }
        for_each_command(entry, [&](const CommandHeader& header, AppliedTailCommand one) {
            const auto note = undone.extract({header.stream, header.seq});
            if (note) {
                one.failed_outcome_indexes = note.mapped().failed_outcome_indexes;
            }
            if (!note || !one.failed_outcome_indexes.empty()) {
                visit(one);
            }
        });
    }
}

}  // namespace causeway::campus
