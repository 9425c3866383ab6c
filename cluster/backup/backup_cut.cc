#include "cluster/backup/backup_cut.h"

#include <algorithm>
#include <type_traits>

#include "cluster/control/fields.h"
#include "cluster/control/model.h"

namespace causeway::node {
namespace {

template <typename T>
concept CutList = std::is_same_v<T, std::vector<typename T::value_type>>;

template <typename Record>
std::string cut_bytes(const Record& record);
template <typename Record>
bool read_cut_bytes(std::string_view bytes, Record& out);

template <typename T>
void put_member(control::FieldWriter& out, std::uint64_t tag, const T& member) {
    if constexpr (std::is_scalar_v<T>) {
        out.number(tag, static_cast<std::uint64_t>(member));
    } else if constexpr (std::is_same_v<T, std::string>) {
        out.text(tag, member);
    } else if constexpr (CutList<T>) {
        for (const auto& one : member) {
            put_member(out, tag, one);
        }
    } else {
        out.text(tag, cut_bytes(member));
    }
}

template <typename T>
bool take_member(const control::Field& field, T& member) {
    if constexpr (std::is_scalar_v<T>) {
        std::uint64_t number = 0;
        const bool sound = field.number(number);
        member = static_cast<T>(number);
        return sound && static_cast<std::uint64_t>(member) == number;
    } else if constexpr (std::is_same_v<T, std::string>) {
        member = field.bytes;
        return true;
    } else if constexpr (CutList<T>) {
        return take_member(field, member.emplace_back());
    } else {
        return read_cut_bytes(field.bytes, member);
    }
}

template <typename Record>
std::string cut_bytes(const Record& record) {
    control::FieldWriter out;
    Record::each(record, [&out](std::uint64_t tag, const char*, const auto& member) {
        put_member(out, tag, member);
    });
    return out.take();
}

template <typename Record>
bool read_cut_bytes(std::string_view bytes, Record& out) {
    return control::read_fields(bytes, nullptr, [&out](const control::Field& field) {
        control::Took took = control::Took::kUnknown;
        Record::each(out, [&](std::uint64_t tag, const char*, auto& member) {
            if (tag == field.tag) {
                took = control::took(take_member(field, member));
            }
        });
        return took;
    });
}

CutStream stream_with(const CutSet& set, const CutSet& other) {
    const auto& streams = set.content.streams;
    const auto found = std::find_if(streams.begin(), streams.end(),
                                    [&](const CutStream& one) { return one.set == other.set; });
    return found == streams.end() ? CutStream{} : *found;
}

}  // namespace

std::string encode(const Cut& cut) { return cut_bytes(cut); }
std::string encode(const CutRequest& request) { return cut_bytes(request); }
bool decode(std::string_view bytes, Cut& out) { return read_cut_bytes(bytes, out); }
bool decode(std::string_view bytes, CutRequest& out) { return read_cut_bytes(bytes, out); }

const CutSet* find_set(const Cut& cut, std::uint64_t set) {
    const auto found = std::ranges::find(cut.sets, set, &CutSet::set);
    return found == cut.sets.end() ? nullptr : &*found;
}

std::string part_of(const CutSet& set) {
    return set.set == 0 ? "control"
                        : "sets/" + std::to_string(set.set) + (set.since == 0 ? "/state" : "/log");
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

Result<> check_sets(const std::vector<CutSet>& sets) {
    if (sets.size() < 2 || sets.size() > control::kSetsMax + 1) {
        return fail("no cluster has this number of sets");
    }
    for (std::size_t number = 0; number < sets.size(); ++number) {
        const CutSet& from = sets[number];
        // Only splits leave gaps.
        const bool in_place = number == 0 || from.layout == 0 ? from.set == number
                                                              : from.set > sets[number - 1].set &&
                                                                    from.set <= control::kSetIdMax;
        if (!in_place || from.since > from.index) {
            return fail("set " + std::to_string(number) + " is not there exactly once");
        }
        if (from.layout != 0 && from.layout != sets.size() - 1) {
            return fail("a set is splitting at this moment");
        }
        for (const CutSet& to : sets) {
            const CutStream sent = stream_with(from, to);
            const std::uint64_t accepted = stream_with(to, from).accepted;
            if (accepted < sent.acked || accepted > sent.made) {
                return fail("sets " + std::to_string(from.set) + " and " + std::to_string(to.set) +
                            " are not of the same instant");
            }
        }
    }
    return {};
}

}  // namespace causeway::node
