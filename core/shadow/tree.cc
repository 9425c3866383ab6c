#include "core/shadow/tree.h"

#include <optional>

#include "core/base/concat.h"
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/shadow/fields.h"

namespace causeway::shadow {
namespace {

using Kind = Member::Kind;

// Walks the members of one object.
class Members {
public:
    explicit Members(std::string_view tree) : in_(tree) { next(); }
    explicit operator bool() const { return there_; }
    const Member& operator*() const { return member_; }
    const Member* operator->() const { return &member_; }
    void next() { there_ = !in_.at_end() && flat::read<flat::Refuse::kOverflow>(in_, member_); }
    // Effect: passes those in front of `key`. True: it stands at that key.
    bool seek(std::string_view key) {
        while (there_ && member_.key < key) {
            next();
        }
        return there_ && member_.key == key;
    }
    [[nodiscard]] bool failed() const { return in_.failed(); }

private:
    ByteReader in_;
    Member member_;
    bool there_ = false;
};

bool is_sound(std::string_view tree, int levels) {
    Members all(tree);
    std::optional<std::string_view> before;
    for (; all; before = all->key, all.next()) {
        if ((before && all->key <= *before) ||
            (all->kind == Kind::kObject && (levels == 0 || !is_sound(all->content, levels - 1)))) {
            return false;
        }
    }
    return !all.failed();
}

void merge(std::string_view state, std::string_view change, std::uint64_t time_s, bool is_top,
           std::string& out) {
    Members held(state);
    for (Members wanted(change); wanted; wanted.next()) {
        for (; held && held->key < wanted->key; held.next()) {
            append_member(*held, out);
        }
        const bool is_there = held && held->key == wanted->key;
        // Unlike in RFC 7386, removing from an object that is not there does not make one.
        if (wanted->kind == Kind::kObject && !(is_there && held->kind == Kind::kObject) &&
            !wanted->content.empty() && !writes(wanted->content)) {
            continue;
        }
        std::string_view inside;
        if (is_there) {
            inside = held->kind == Kind::kObject ? held->content : inside;
            held.next();
        }
        if (wanted->kind == Kind::kValue) {
            append_member({wanted->key, Kind::kValue, time_s, wanted->content}, out);
        } else if (wanted->kind == Kind::kObject) {
            std::string members;
            merge(inside, wanted->content, time_s, false, members);
            if (!is_top || !members.empty()) {
                append_member({wanted->key, Kind::kObject, 0, members}, out);
            }
        }
    }
    for (; held; held.next()) {
        append_member(*held, out);
    }
}

std::string difference(std::string_view desired, std::string_view reported) {
    std::string delta;
    Members had(reported);
    for (Members wanted(desired); wanted; wanted.next()) {
        const bool alike = had.seek(wanted->key) && had->kind == wanted->kind;
        if (alike && wanted->kind == Kind::kObject) {
            if (const std::string inner = difference(wanted->content, had->content);
                !inner.empty()) {
                append_member({wanted->key, Kind::kObject, 0, inner}, delta);
            }
        } else if (!alike || had->content != wanted->content) {
            append_member(*wanted, delta);
        }
    }
    return delta;
}

void append_object(std::string_view tree, std::string& out, const auto& append_leaf) {
    char before = '{';
    for (Members all(tree); all; all.next(), before = ',') {
        out.append(1, before).append(1, '"').append(all->key).append("\":");
        all->kind == Kind::kObject ? append_object(all->content, out, append_leaf)
                                   : append_leaf(*all);
    }
    out.append(before == '{' ? "{}" : "}");
}

}  // namespace

void append_member(const Member& member, std::string& tree) { flat::write(member, tree); }

bool is_tree(std::string_view tree) { return is_sound(tree, kLevelsMax); }

std::optional<Member> member_of(std::string_view tree, std::string_view key) {
    Members all(tree);
    return all.seek(key) ? std::optional(*all) : std::nullopt;
}

std::string_view part_of(std::string_view tree, std::string_view part) {
    Members all(tree);
    return all.seek(part) && all->kind == Kind::kObject ? all->content : std::string_view();
}

bool writes(std::string_view change) {
    Members all(change);
    while (all && (all->kind == Kind::kNull || (all->kind == Kind::kObject &&
                                                !all->content.empty() && !writes(all->content)))) {
        all.next();
    }
    return static_cast<bool>(all);
}

std::string merged(std::string_view state, std::string_view change, std::uint64_t time_s) {
    std::string out;
    merge(state, change, time_s, true, out);
    return out;
}

std::string delta_of(std::string_view state) {
    return difference(part_of(state, kDesired), part_of(state, kReported));
}

void append_values(std::string_view tree, std::string& out) {
    append_object(tree, out, [&out](const Member& leaf) {
        out.append(leaf.kind == Kind::kNull ? "null" : leaf.content);
    });
}

std::size_t json_size(std::string_view tree) {
    constexpr std::size_t kAroundKey = 4;  // quotes, a colon, and a comma or brace in front
    std::size_t size = tree.empty() ? 2 : 1;
    for (Members all(tree); all; all.next()) {
        size += kAroundKey + all->key.size() +
                (all->kind == Kind::kObject ? json_size(all->content) : all->content.size());
    }
    return size;
}

void append_times(std::string_view tree, std::uint64_t time_s, std::string& out) {
    append_object(tree, out, [&out, time_s](const Member& leaf) {
        append_all(out, R"({"timestamp":)", time_s != 0 ? time_s : leaf.time_s, "}");
    });
}

}  // namespace causeway::shadow
