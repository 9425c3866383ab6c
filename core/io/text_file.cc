#include "core/io/text_file.h"

#include <cerrno>
#include <cstdio>
#include <memory>
#include <system_error>
#include <utility>

#include "core/base/text.h"

namespace causeway::io {
namespace {

std::string size_text(std::size_t bytes) {
    constexpr std::size_t kMiB = std::size_t{1} << 20;
    return bytes >= kMiB ? std::to_string(bytes / kMiB) + " MiB"
                         : std::to_string(bytes >> 10) + " KiB";
}

}  // namespace

Result<std::string> read_text(const std::string& path, std::size_t bytes_max) {
    const auto unread = [&path] {
        return fail("cannot read " + path + ": " + std::generic_category().message(errno));
    };
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"),
                                                               [](auto* f) { return fclose(f); });
    if (file == nullptr) {
        return unread();
    }
    std::string bytes;
    char chunk[16 * 1024];
    while (bytes.size() <= bytes_max && std::feof(file.get()) == 0 &&
           std::ferror(file.get()) == 0) {
        bytes.append(chunk, std::fread(chunk, 1, sizeof(chunk), file.get()));
    }
    if (std::ferror(file.get()) != 0) {
        return unread();
    }
    if (bytes.size() > bytes_max) {
        return fail(path + " is larger than " + size_text(bytes_max));
    }
    auto text = decode_text(std::move(bytes));
    return text ? std::move(text) : fail("cannot read " + path + ": " + text.error().message);
}

}  // namespace causeway::io
