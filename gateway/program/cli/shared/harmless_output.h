// Names, tags, payloads, errors and lines of files are written by others, and must not steer the
// terminal or the pager of whoever reads them. So all that goes to std::cout and std::cerr passes a
// filter. It writes control characters and those that reorder text as \u009b, which means the same
// within JSON, and bytes that are not UTF-8 as \x9b. Tabs and line ends stay. Any thread.
#pragma once

#include <mutex>
#include <ostream>
#include <streambuf>
#include <string>
#include <string_view>

namespace causeway::root {

// Filters what is written to the stream for as long as it lives. It holds back nothing but the
// beginning of a character, or a CR until it knows whether LF follows.
class HarmlessOutput final : private std::streambuf {
public:
    explicit HarmlessOutput(std::ostream& stream);
    ~HarmlessOutput() override;
    HarmlessOutput(const HarmlessOutput&) = delete;
    HarmlessOutput& operator=(const HarmlessOutput&) = delete;

private:
    std::streamsize xsputn(const char* bytes, std::streamsize size) override;
    int_type overflow(int_type byte) override;
    int sync() override { return target_->pubsync(); }

    std::ostream& stream_;
    std::streambuf* target_;
    std::mutex mutex_;
    std::string held_;
};

// A text that the filter turns into exactly these bytes, if it is written in one piece: a sequence
// of our own for the terminal, or a payload for a pipe.
[[nodiscard]] std::string unfiltered(std::string_view bytes);

// What the filter makes of the text, with tabs and line ends escaped as well.
[[nodiscard]] std::string escaped_line(std::string_view text);

}  // namespace causeway::root
