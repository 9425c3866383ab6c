#include "gateway/program/cli/devices/file_transfer.h"

#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <optional>
#include <thread>
#include <utility>

#include "core/base/concat.h"
#include "gateway/files/store/digests.h"
#include "gateway/files/store/reader.h"
#include "gateway/program/cli/shared/api_json.h"
#include "gateway/program/cli/shared/display.h"
#include "gateway/program/cli/shared/harmless_output.h"

namespace causeway::root::file_cli {
namespace {

using display::Json;
using display::size_text;
using Clock = std::chrono::steady_clock;

// A transfer gives up when it has made no progress for this long.
constexpr auto kPatience = std::chrono::seconds(60);

// Shows how far a transfer is. A terminal gets one line that is rewritten and erased at the end.
// A pipe gets a line every five seconds.
class ProgressLine {
public:
    ProgressLine(std::string what, std::uint64_t size) : what_(std::move(what)), size_(size) {}
    ~ProgressLine() { erase(); }
    ProgressLine(const ProgressLine&) = delete;
    ProgressLine& operator=(const ProgressLine&) = delete;

    void show(std::uint64_t done) {
        const auto now = Clock::now();
        if (now - shown_at_ < std::chrono::milliseconds(is_terminal_ ? 100 : 5'000)) {
            return;
        }
        erase();
        std::cerr << what_ << ": " << (done * 100 / size_) << " %, " << size_text(done) << " of "
                  << size_text(size_) << (is_terminal_ ? "" : "\n") << std::flush;
        shown_at_ = now;
        is_on_screen_ = is_terminal_;
    }
    void erase() {
        if (std::exchange(is_on_screen_, false)) {
            std::cerr << unfiltered("\r\x1b[K") << std::flush;
        }
    }

private:
    std::string what_;
    std::uint64_t size_;
    bool is_terminal_ = ::isatty(STDERR_FILENO) == 1;
    bool is_on_screen_ = false;
    Clock::time_point shown_at_ = Clock::now();
};

Json null_after_error(const std::string& line) {
    print_error(line);
    return {};
}

std::string url_of_file(const Transfer& transfer) {
    return transfer.api + "/v1/files/" + escape_url(transfer.name);
}

// Returns nothing if the file cannot be read there, or has become shorter.
std::optional<std::string> read_part(std::ifstream& in, std::uint64_t offset, std::uint64_t size) {
    std::string part(std::min<std::uint64_t>(files::kBlockBytes, size - offset), '\0');
    in.seekg(static_cast<std::streamoff>(offset));
    in.read(part.data(), static_cast<std::streamsize>(part.size()));
    return in ? std::optional(std::move(part)) : std::nullopt;
}

// Returns the final state of the digests, or nothing if the file cannot be read.
std::optional<std::string> digests_of_file(std::ifstream& in, std::uint64_t size,
                                           const std::string& name) {
    ProgressLine progress("checking " + name, size);
    std::string state;
    for (std::uint64_t offset = 0; offset < size; offset += files::kBlockBytes) {
        const auto part = read_part(in, offset, size);
        if (!part) {
            return std::nullopt;
        }
        state = files::digest_state_after(state, offset, *part, size);
        progress.show(offset);
    }
    return state;
}

// Returns an empty text if the file cannot be read.
std::string sha256_of_file(std::ifstream& in, std::uint64_t size, const std::string& name) {
    const auto digests = digests_of_file(in, size, name);
    return digests ? files::sha256_in(*digests) : "";
}

Result<std::uint64_t> size_of_upload(const std::string& path) {
    std::error_code error;
    const std::uint64_t size = std::filesystem::file_size(path, error);
    if (error) {
        return fail(path + ": " +
                    (std::filesystem::exists(path, error) ? "it is not a regular file"
                                                          : "there is no such file"));
    }
    if (size == 0 || size > files::kFileBytesMax) {
        return fail(
            concat(path, " has ", size, " bytes, but the hub stores files of 1 byte to 1 GiB"));
    }
    return size;
}

// Repeats the request while the hub cannot take it just now. That includes a hub that does not
// answer at all, if `has_answered` says that it is at this address.
HttpAnswer put_patiently(HttpClient& client, const std::string& url, const std::string& body,
                         bool has_answered) {
    for (const auto until = Clock::now() + kPatience;;) {
        HttpAnswer answer = client.request("PUT", url, body);
        const bool may_pass = (answer.status == 0 && has_answered) || answer.status == 429 ||
                              (answer.status >= 502 && answer.status <= 504);
        if (!may_pass || Clock::now() >= until) {
            return answer;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(500));
    }
}

// Sends the parts of an upload that has begun. Returns the last answer.
HttpAnswer send_parts(HttpClient& client, const Transfer& transfer, std::ifstream& in,
                      const Json& begun) {
    const std::uint64_t size = begun.at("size");
    const std::string url = concat(url_of_file(transfer),
                                   "/content?id=", begun.at("id").get<std::string>(), "&offset=");
    ProgressLine progress("uploading " + transfer.name, size);
    for (std::uint64_t offset = begun.at("next_offset");;) {
        const auto part = offset < size ? read_part(in, offset, size) : std::nullopt;
        if (!part) {
            return {0, {}, {}, transfer.path + " cannot be read, or has changed meanwhile"};
        }
        HttpAnswer answer = put_patiently(client, concat(url, offset), *part, true);
        const Json upload = Json::parse(answer.body, nullptr, false);
        if (answer.status != 200 || !upload.contains("next_offset")) {
            return answer;
        }
        offset = upload.at("next_offset");
        progress.show(offset);
    }
}

// Writes the file's bytes to `path`. Returns whether all have come, and else stderr says why.
bool receive_content(const Transfer& transfer, const std::string& path, std::uint64_t size) {
    std::ofstream out(path, std::ios::binary | std::ios::trunc);
    std::uint64_t received = 0;
    auto received_at = Clock::now();
    ProgressLine progress("downloading " + transfer.name, size);
    const auto take = [&](std::string_view bytes) {
        out.write(bytes.data(), static_cast<std::streamsize>(bytes.size()));
        received += bytes.size();
        received_at = bytes.empty() ? received_at : Clock::now();
        progress.show(received);
        return out && Clock::now() - received_at < kPatience;
    };
    const HttpAnswer answer =
        out ? HttpClient().follow(url_of_file(transfer) + "/content", take) : HttpAnswer{};
    progress.erase();
    out.close();
    if (!out) {
        print_error(transfer.path + " cannot be written: check its folder and the disk's room");
    } else if (received == 0 && answer.status != 200) {
        (void)good(answer);
    } else if (received != size) {
        print_error(concat("the download broke after ", received, " of ", size,
                           " bytes: run the command again"));
    }
    return out && received == size;
}

// Returns the size and the hashes of the file on this machine. Null: stderr says why.
Json facts_of_upload(const Transfer& transfer) {
    const Result<std::uint64_t> size = size_of_upload(transfer.path);
    if (!size) {
        return null_after_error(size.error().message);
    }
    std::ifstream in(transfer.path, std::ios::binary);
    const auto digests = digests_of_file(in, *size, transfer.name);
    if (!digests) {
        return null_after_error(transfer.path + " cannot be read");
    }
    return {
        {"size", *size}, {"sha256", files::sha256_in(*digests)}, {"md5", files::md5_in(*digests)}};
}

Json upload_with_facts(const Transfer& transfer, const Json& facts) {
    HttpClient client;
    const Json wanted{{"size", facts.at("size")}, {"sha256", facts.at("sha256")}};
    Json file = json_or_null(put_patiently(client, url_of_file(transfer), wanted.dump(), false));
    const bool uploads = file.contains("next_offset");
    if (uploads) {
        std::ifstream in(transfer.path, std::ios::binary);
        file = json_or_null(send_parts(client, transfer, in, file));
    }
    if (file.is_object()) {
        file["uploaded"] = uploads;
    }
    return file;
}

// Returns whether the hub would start the job once it has the file, and else stderr says why.
bool is_worth_uploading(const queue_cli::Call& call, const Json& plan, const Transfer& transfer,
                        const Json& facts) {
    const Json seen = call.ask("POST", "/preview" + queue_cli::query_text(facts), plan);
    if (seen.is_null()) {
        return false;
    }
    // With a file that the hub has, nothing is sent, and this may be the same job again.
    if (Json::parse(send_request("GET", url_of_file(transfer)).body, nullptr, false)
            .contains("md5")) {
        return true;
    }
    if (const HttpAnswer other = send_request("GET", call.url("")); other.status == 200) {
        print_error(concat("there is another job of this name, which is ",
                           display::cell(json_or_null(other), "state"), ": choose a new name"));
        return false;
    }
    if (seen.at("devices") == 0 && !plan.value("stay_open", false)) {
        print_error(
            "no enabled device of the product has these tags and meets this search, so there is no "
            "job; with --stay-open it waits for devices");
        return false;
    }
    return true;
}

}  // namespace

std::string name_for_path(const std::string& path) {
    std::string name = std::filesystem::path(path).filename().string();
    std::ranges::replace_if(
        name, [](char c) { return c != '.' && !files::is_file_name({&c, 1}); }, '_');
    return name;
}

Json upload(const Transfer& transfer) {
    const Json facts = facts_of_upload(transfer);
    return facts.is_null() ? facts : upload_with_facts(transfer, facts);
}

std::string upload_text(const Json& file) {
    return concat(file.value("uploaded", false) ? "stored " : "the hub already has ",
                  display::cell(file, "name"), ": ", size_text(file.at("size")), ", SHA-256 ",
                  display::cell(file, "sha256"));
}

bool upload_for_job(const queue_cli::Call& call, Json& plan) {
    const std::string path = call.body.value("file_path", "");
    if (path.empty()) {
        return true;
    }
    plan.erase("file_path");
    plan.emplace("file", name_for_path(path));
    if (const Result<std::uint64_t> size = size_of_upload(path); !size) {
        print_error(size.error());
        return false;
    }
    if (plan.contains("dry_run")) {
        return true;
    }
    const Json& name = plan.at("file");  // The preview refuses one that is no text.
    const Transfer transfer{call.api, name.is_string() ? name.get<std::string>() : "", path};
    const Json facts = facts_of_upload(transfer);
    if (facts.is_null() || !is_worth_uploading(call, plan, transfer, facts)) {
        return false;
    }
    const Json file = upload_with_facts(transfer, facts);
    if (!file.is_null()) {
        std::cerr << upload_text(file) << "\n";
    }
    return !file.is_null();
}

Json download(const Transfer& transfer) {
    Json file = ask_api("GET", url_of_file(transfer));
    if (file.is_null()) {
        return file;
    }
    const std::uint64_t size = file.at("size");
    const std::string partial = transfer.path + ".partial";
    std::error_code error;
    bool is_whole = receive_content(transfer, partial, size);
    if (std::ifstream in(partial, std::ios::binary);
        is_whole && file.at("sha256") != sha256_of_file(in, size, transfer.name)) {
        print_error("what has arrived has another SHA-256 than the file: run the command again");
        is_whole = false;
    }
    if (is_whole) {
        std::filesystem::rename(partial, transfer.path, error);
    }
    if (error) {
        print_error(transfer.path + ": " + error.message());
    }
    if (error || !is_whole) {
        std::filesystem::remove(partial, error);
        return {};
    }
    return file;
}

}  // namespace causeway::root::file_cli
