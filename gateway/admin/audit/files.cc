#include "gateway/admin/audit/files.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <system_error>

#include "core/base/digits.h"
#include "gateway/admin/audit/record.h"

namespace causeway::audit {
namespace {

constexpr std::string_view kPrefix = "audit-";
constexpr std::string_view kSuffix = ".jsonl";

}  // namespace

std::string path_of(const std::string& directory, std::uint64_t number) {
    std::array<char, 24> digits{};
    std::snprintf(digits.data(), digits.size(), "%08llu", static_cast<unsigned long long>(number));
    return directory + "/" + std::string(kPrefix) + digits.data() + std::string(kSuffix);
}

std::vector<LogFile> list_files(const std::string& directory) {
    std::vector<LogFile> files;
    std::error_code error;
    for (const auto& entry : std::filesystem::directory_iterator(directory, error)) {
        const std::string name = entry.path().filename().string();
        if (!name.starts_with(kPrefix) || !name.ends_with(kSuffix)) {
            continue;
        }
        const std::size_t size = name.size() - kPrefix.size() - kSuffix.size();
        const std::uint64_t number = whole_number(name.substr(kPrefix.size(), size)).value_or(0);
        if (number != 0) {
            files.push_back({number, entry.path().string()});
        }
    }
    std::sort(files.begin(), files.end(),
              [](const LogFile& a, const LogFile& b) { return a.number < b.number; });
    return files;
}

LinesRead for_each_line(const std::string& path,
                        absl::FunctionRef<bool(std::string_view line)> visit) {
    LinesRead read;
    const std::unique_ptr<std::FILE, int (*)(std::FILE*)> in(
        std::fopen(path.c_str(), "rbe"), [](auto* file) { return fclose(file); });
    std::string rest;
    std::array<char, 65'536> piece{};
    for (std::size_t size = 1; in != nullptr && size != 0;) {
        size = std::fread(piece.data(), 1, piece.size(), in.get());
        rest.append(piece.data(), size);
        std::size_t at = 0;
        for (std::size_t end = rest.find('\n'); end != std::string::npos;
             end = rest.find('\n', at)) {
            if (!visit(std::string_view(rest).substr(at, end - at))) {
                return read;
            }
            read.bytes += end + 1 - at;
            at = end + 1;
        }
        rest.erase(0, at);
        if (rest.size() > kLineBytesMax) {
            read.fault =
                "more than " + std::to_string(kLineBytesMax >> 10) + " KiB without a line end";
            return read;
        }
    }
    if (in == nullptr || std::ferror(in.get()) != 0) {
        read.fault = "cannot be read: " + std::generic_category().message(errno);
    }
    return read;
}

}  // namespace causeway::audit
