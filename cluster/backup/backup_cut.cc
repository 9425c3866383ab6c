#include "cluster/backup/backup_cut.h"

#include <algorithm>
#include <type_traits>

#include "cluster/control/archives.h"
#include "cluster/control/model.h"

namespace causeway::node {

// Describes the fields of any record that names its members in each().
template <typename Record>
    requires requires(Record& record) { Record::each(record, [](auto&&...) {}); }
void fields(auto& a, Record& record) {
    Record::each(record, [&a]<typename T>(std::uint64_t tag, const char* name, T& member) {
        if constexpr (requires { member.front(); } && !std::is_convertible_v<T, std::string>) {
            a.repeated(tag, name, member, SIZE_MAX);
        } else {
            a.field(tag, name, member);
        }
    });
}

namespace {

PeerChannelItemCounts peer_channel_with(const SetInBackupCut& set, const SetInBackupCut& other) {
    const auto& channels = set.content.peer_channels;
    const auto found = std::ranges::find(channels, other.set, &PeerChannelItemCounts::other_set);
    return found == channels.end() ? PeerChannelItemCounts{} : *found;
}

}  // namespace

std::string encode(const BackupCut& cut) { return control::encode_tagged(cut); }
std::string encode(const CutRequest& request) { return control::encode_tagged(request); }
bool decode(std::string_view bytes, BackupCut& out) { return control::read_tagged(bytes, out); }
bool decode(std::string_view bytes, CutRequest& out) { return control::read_tagged(bytes, out); }

const SetInBackupCut* find_set(const BackupCut& cut, std::uint64_t set) {
    const auto found = std::ranges::find(cut.sets, set, &SetInBackupCut::set);
    return found == cut.sets.end() ? nullptr : &*found;
}

std::string part_name_of(const SetInBackupCut& set) {
    return set.set == 0 ? "control"
                        : "sets/" + std::to_string(set.set) +
                              (set.incremental_base_index == 0 ? "/state" : "/log");
}

std::string folder_of_node(std::string_view name) {
    std::string folder = "nodes/";
    for (const char c : name) {
        if (c == '/' || c == '%' || (c == '.' && folder.back() == '/')) {
            folder += c == '/' ? "%2F" : c == '%' ? "%25" : "%2E";
        } else {
            folder += c;
        }
    }
    return folder;
}

Result<> check_cut_consistency(const std::vector<SetInBackupCut>& sets) {
    if (sets.size() < 2 || sets.size() > control::kSetsMax + 1) {
        return fail("no cluster has this number of sets");
    }
    for (std::size_t number = 0; number < sets.size(); ++number) {
        const SetInBackupCut& from = sets[number];
        // Set ids have gaps only in a cluster whose sets have split.
        const bool in_place =
            number == 0 || from.set_count == 0
                ? from.set == number
                : from.set > sets[number - 1].set && from.set <= control::kSetIdMax;
        if (!in_place || from.incremental_base_index > from.index) {
            return fail("set " + std::to_string(number) + " is not there exactly once");
        }
        if (from.set_count != 0 && from.set_count != sets.size() - 1) {
            return fail("a set is splitting at this moment");
        }
        for (const SetInBackupCut& to : sets) {
            const PeerChannelItemCounts sent = peer_channel_with(from, to);
            const std::uint64_t accepted = peer_channel_with(to, from).items_received;
            if (accepted < sent.items_acknowledged || accepted > sent.items_queued) {
                return fail("sets " + std::to_string(from.set) + " and " + std::to_string(to.set) +
                            " are not of the same instant");
            }
        }
    }
    return {};
}

}  // namespace causeway::node
