#include "gateway/http/aws/text.h"

#include <algorithm>

#include <absl/strings/ascii.h>

#include "core/base/digits.h"
#include "core/base/encoding.h"
#include "core/message/topic.h"
#include "core/queue/name.h"

namespace causeway::sqs {
namespace {

bool unescape(std::string_view text, std::string& out) {
    out.reserve(text.size());
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '%') {
            out.push_back(text[i] == '+' ? ' ' : text[i]);
            continue;
        }
        const auto byte = from_hex(text.substr(i + 1, 2));
        if (!byte || byte->empty()) {
            return false;
        }
        out += *byte;
        i += 2;
    }
    return true;
}

std::string_view queue_behind(std::string_view text, char separator) {
    const std::string_view name = text.substr(text.rfind(separator) + 1);
    return is_queue_name(name) ? name : std::string_view();
}

}  // namespace

std::string_view Http::header(std::string_view name) const {
    for (const auto& [one, value] : headers) {
        if (same_letters(one, name)) {
            return value;
        }
    }
    return {};
}

std::string Site::url_of(std::string_view queue) const {
    return std::string(endpoint).append("/").append(kAccount).append("/").append(queue);
}

std::string Site::arn_of(std::string_view queue) const {
    return ("arn:aws:sqs:" + region + ":").append(kAccount).append(":").append(queue);
}

std::string_view queue_of_url(std::string_view url) {
    url.remove_suffix(url.ends_with('/') ? 1 : 0);
    return queue_behind(url, '/');
}

std::string_view queue_of_arn(std::string_view arn) {
    const bool sound = arn.starts_with("arn:") && arn.find(":sqs:") != std::string_view::npos &&
                       std::count(arn.begin(), arn.end(), ':') == 5;
    return sound ? queue_behind(arn, ':') : std::string_view();
}

std::string_view cut(std::string_view& text, char separator) {
    const std::string_view head = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(text.size(), head.size() + 1));
    return head;
}

std::optional<Pairs> pairs_of(std::string_view query) {
    Pairs pairs;
    while (!query.empty()) {
        std::string_view pair = cut(query, '&');
        if (pair.empty()) {
            continue;
        }
        auto& [name, value] = pairs.emplace_back();
        if (pairs.size() > kParametersMax || !unescape(cut(pair, '='), name) ||
            !unescape(pair, value)) {
            return std::nullopt;
        }
    }
    return pairs;
}

bool same_letters(std::string_view a, std::string_view b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](unsigned char x, unsigned char y) {
        return absl::ascii_tolower(x) == absl::ascii_tolower(y);
    });
}

bool is_word(std::string_view text, std::size_t size_max, std::string_view others) {
    return !text.empty() && text.size() <= size_max &&
           std::all_of(text.begin(), text.end(), [others](char c) {
               return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
                      others.find(c) != std::string_view::npos;
           });
}

bool is_text(std::string_view bytes) {
    const auto is_control = [](unsigned char c) {
        return c < ' ' && c != '\t' && c != '\n' && c != '\r';
    };
    return std::none_of(bytes.begin(), bytes.end(), is_control) && valid_utf8(bytes) &&
           bytes.find("\xEF\xBF\xBE") == std::string_view::npos &&
           bytes.find("\xEF\xBF\xBF") == std::string_view::npos;
}

std::string printable(std::string_view bytes) {
    std::string text(bytes);
    std::replace_if(
        text.begin(), text.end(), [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
    return text;
}

std::string cited(std::string_view text) {
    constexpr std::size_t kShown = 200;
    return "'" + printable(text.substr(0, kShown)) + (text.size() > kShown ? "...'" : "'");
}

std::string uuid_of(std::uint64_t id) {
    std::string bytes;
    ByteWriter(bytes).key_u64(id);
    return to_hex(bytes).insert(8, "-0000-4000-8000-0000");
}

}  // namespace causeway::sqs
