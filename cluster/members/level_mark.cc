#include "cluster/members/level_mark.h"

#include <algorithm>
#include <charconv>

#include "core/base/one_line.h"

namespace causeway::node {

std::string encode_level_file(std::uint32_t level, std::string_view version) {
    return std::to_string(level) + " " + std::string(version) + "\n";
}

Result<std::uint32_t> check_level_file(std::string_view text, const std::string& data_dir,
                                       std::uint32_t known) {
    std::uint32_t level = 0;
    const auto [end, fault] = std::from_chars(text.data(), text.data() + text.size(), level);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    if (fault != std::errc{} || !text.starts_with(' ')) {
        return fail(data_dir +
                    "/level does not hold a level and a version: remove the file and start the "
                    "newest version that has run on this directory, which writes it again");
    }
    if (level > known) {
        const std::string version = one_line(text.substr(1, text.find_first_of("\r\n") - 1));
        return fail(program_too_old_message(
            "the data that version " + version + " has written in " + data_dir, level, known));
    }
    return level;
}

std::string program_too_old_message(std::string_view what, std::uint32_t required,
                                    std::uint32_t known) {
    return "this program is too old for " + std::string(what) + ": level " +
           std::to_string(required) + " is required, and it knows levels up to " +
           std::to_string(known) + ". Nothing is lost: start a version that knows level " +
           std::to_string(required);
}

std::uint32_t level_for_level_file(const control::Model& model, NodeId self, std::uint32_t marked) {
    return model.nodes.contains(self) ? std::max(marked, model.level_required) : marked;
}

}  // namespace causeway::node
