#include "gateway/program/cli/shared/harmless_output.h"

#include <algorithm>
#include <cstdint>

#include <absl/strings/str_cat.h>

#include "core/base/one_line.h"
#include "core/crypto/crypto.h"

namespace causeway::root {
namespace {

// It stands before and behind what is not filtered. Others cannot write it, because each process
// draws its own and never prints it.
const std::string& unfiltered_mark() {
    static const std::string mark =
        absl::StrCat("\x1b", absl::Hex(crypto::random_number()), "\x1b");
    return mark;
}

// Of the character that begins with this byte, if it is UTF-8.
std::size_t character_size(char first) {
    const auto lead = static_cast<unsigned char>(first);
    return lead < 0xC2 || lead > 0xF4 ? 1 : lead < 0xE0 ? 2 : lead < 0xF0 ? 3 : 4;
}

// Effect: appends the first character, or its escape. Returns how many bytes that was.
std::size_t append_harmless(std::string_view text, std::string& out) {
    const auto lead = static_cast<unsigned char>(text[0]);
    const std::string_view character = text.substr(0, character_size(text[0]));
    const std::string judged = one_line(character);
    if (judged == character) {
        out.append(character);
        return character.size();
    }
    // one_line() puts one byte for a character, and one for each byte that is not UTF-8.
    if (lead >= 0x80 && (character.size() == 1 || judged.size() != 1)) {
        absl::StrAppend(&out, "\\x", absl::Hex(lead, absl::kZeroPad2));
        return 1;
    }
    std::uint32_t code = character.size() == 1 ? lead : lead & (0x7FU >> character.size());
    for (const char next : character.substr(1)) {
        code = (code << 6U) | (static_cast<unsigned char>(next) & 0x3FU);
    }
    absl::StrAppend(&out, "\\u", absl::Hex(code, absl::kZeroPad4));
    return character.size();
}

bool is_plain_output(char c) { return (c >= ' ' && c <= '~') || c == '\n' || c == '\t'; }

// Whether it may be the beginning of a character, or of CR LF.
bool awaits_more(std::string_view rest) {
    const auto continues = [](unsigned char byte) { return (byte & 0xC0U) == 0x80; };
    return rest == "\r" || (rest.size() < character_size(rest[0]) &&
                            std::all_of(rest.begin() + 1, rest.end(), continues));
}

// Effect: appends what is to be shown. Returns the end of the text that awaits more.
std::string_view append_filtered(std::string_view text, std::string& out) {
    const std::string& mark = unfiltered_mark();
    while (!text.empty() && !awaits_more(text)) {
        std::size_t size = 1;
        if (is_plain_output(text[0]) || text.starts_with("\r\n")) {
            out.push_back(text[0]);
        } else if (text.starts_with(mark)) {
            text.remove_prefix(mark.size());
            const std::string_view bytes = text.substr(0, text.find(mark));
            out.append(bytes);
            size = std::min(bytes.size() + mark.size(), text.size());
        } else {
            size = append_harmless(text, out);
        }
        text.remove_prefix(size);
    }
    return text;
}

}  // namespace

HarmlessOutput::HarmlessOutput(std::ostream& stream)
    : stream_(stream), target_(stream.rdbuf(this)) {}

HarmlessOutput::~HarmlessOutput() {
    stream_.rdbuf(target_);
    stream_ << escaped_line(held_);
}

std::streamsize HarmlessOutput::xsputn(const char* bytes, std::streamsize size) {
    const std::lock_guard lock(mutex_);
    held_.append(bytes, static_cast<std::size_t>(size));
    std::string out;
    held_.erase(0, held_.size() - append_filtered(held_, out).size());
    const auto wanted = static_cast<std::streamsize>(out.size());
    return target_->sputn(out.data(), wanted) == wanted ? size : 0;
}

HarmlessOutput::int_type HarmlessOutput::overflow(int_type byte) {
    if (byte == traits_type::eof()) {
        return traits_type::not_eof(byte);
    }
    const char one = traits_type::to_char_type(byte);
    return xsputn(&one, 1) == 1 ? byte : traits_type::eof();
}

std::string unfiltered(std::string_view bytes) {
    return std::string(unfiltered_mark()).append(bytes).append(unfiltered_mark());
}

std::string escaped_line(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        text.remove_prefix(append_harmless(text, out));
    }
    return out;
}

}  // namespace causeway::root
