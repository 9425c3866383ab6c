#include "core/store/appended_rows.h"

#include <algorithm>

#include "core/base/encoding.h"

namespace causeway::store {
namespace {

constexpr std::size_t kRowNumberBytes = sizeof(std::uint64_t);

std::string_view line_in(std::string_view key) {
    return key.substr(0, key.size() - kRowNumberBytes);
}

std::uint64_t number_in(std::string_view key) {
    return ByteReader(key.substr(key.size() - kRowNumberBytes)).key_u64();
}

}  // namespace

AppendedRows::Lines::iterator AppendedRows::line_of(std::string_view key) {
    // Most keys are of other tables, which the first byte tells.
    if (lines_.empty() || key.size() <= kRowNumberBytes ||
        key.substr(0, 1) < lines_.begin()->first.substr(0, 1) ||
        key.substr(0, 1) > lines_.rbegin()->first) {
        return lines_.end();
    }
    const auto line = lines_.find(line_in(key));
    return line != lines_.end() && number_in(key) >= line->second.first ? line : lines_.end();
}

void AppendedRows::append(std::string_view key, std::string_view value, Spill spill) {
    const std::string_view name = line_in(key);
    const std::uint64_t n = number_in(key);
    auto line = lines_.lower_bound(name);
    if (line != lines_.end() && line->first == name &&
        line->second.first + line->second.rows.size() != n) {
        line = spill_line(line, spill);
    }
    if (line == lines_.end() || line->first != name) {
        auto* copy = static_cast<char*>(arena_.allocate(name.size(), 1));
        std::ranges::copy(name, copy);
        line = lines_.emplace_hint(line, std::string_view(copy, name.size()),
                                   Line{n, std::pmr::vector<Value>(&arena_)});
    }
    line->second.rows.emplace_back(value);
    ++size_;
}

const AppendedRows::Value* AppendedRows::find(std::string_view key) {
    const auto line = line_of(key);
    if (line == lines_.end()) {
        return nullptr;
    }
    const std::uint64_t at = number_in(key) - line->second.first;
    return at < line->second.rows.size() ? &line->second.rows[at] : nullptr;
}

bool AppendedRows::change(std::string_view key, Value value, Spill spill) {
    const auto line = line_of(key);
    if (line == lines_.end()) {
        return false;
    }
    const std::uint64_t at = number_in(key) - line->second.first;
    if (at >= line->second.rows.size()) {
        spill_line(line, spill);
        return false;
    }
    Value& row = line->second.rows[at];
    size_ = size_ - (row ? 1 : 0) + (value ? 1 : 0);
    row = value;
    return true;
}

std::string AppendedRows::prepare_scan(std::string_view from, std::string_view to, Spill spill) {
    // Only a range that begins with a whole key of a line, and ends in that line, has no other.
    const auto line = from.size() > kRowNumberBytes && to.starts_with(line_in(from))
                          ? lines_.find(line_in(from))
                          : lines_.end();
    if (line == lines_.end()) {
        spill_range(from, to, spill);
        return {};
    }
    std::string key(line->first);
    ByteWriter(key).key_u64(std::max(line->second.first, number_in(from)));
    return key < to ? key : std::string();
}

void AppendedRows::scan(std::string_view from, std::string_view to, state::Kv::Visitor visitor) {
    visit_line(*line_of(from), number_in(from), [&](std::string_view key, std::string_view value) {
        return key < to && visitor(key, value);
    });
}

void AppendedRows::visit_line(const Lines::value_type& line, std::uint64_t from,
                              state::Kv::Visitor visitor) {
    const auto& [first, rows] = line.second;
    std::string key(line.first);
    for (std::uint64_t at = from - first; at < rows.size(); ++at) {
        if (const Value& row = rows[at]) {
            key.resize(line.first.size());
            ByteWriter(key).key_u64(first + at);
            if (!visitor(key, *row)) {
                return;
            }
        }
    }
}

AppendedRows::Lines::iterator AppendedRows::spill_line(Lines::iterator line, Spill spill) {
    visit_line(*line, line->second.first, [&](std::string_view key, std::string_view value) {
        --size_;
        spill(key, value);
        return true;
    });
    return lines_.erase(line);
}

void AppendedRows::spill_range(std::string_view from, std::string_view to, Spill spill) {
    auto line = lines_.lower_bound(from);
    if (line != lines_.begin() && from.starts_with(std::prev(line)->first)) {
        --line;
    }
    while (line != lines_.end() && line->first < to) {
        line = spill_line(line, spill);
    }
}

void AppendedRows::for_each(Spill visit) const {
    for (const auto& line : lines_) {
        visit_line(line, line.second.first, [&](std::string_view key, std::string_view value) {
            visit(key, value);
            return true;
        });
    }
}

void AppendedRows::clear() {
    lines_.clear();
    size_ = 0;
}

}  // namespace causeway::store
