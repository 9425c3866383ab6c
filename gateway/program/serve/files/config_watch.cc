#include "gateway/program/serve/files/config_watch.h"

#include <filesystem>
#include <utility>

#include <spdlog/spdlog.h>

#include "certs/watch.h"

namespace causeway::root {

ConfigWatch::ConfigWatch(ConfigOptions options) : options_(std::move(options)) {
    // What came through a pipe is gone.
    if (std::error_code ignored; std::filesystem::is_regular_file(options_.file, ignored)) {
        stamps_ = certs::stamps_of({&options_.file, 1});
    }
}

void ConfigWatch::refresh() {
    std::string stamps = stamps_.empty() ? "" : certs::stamps_of({&options_.file, 1});
    if (stamps == stamps_) {
        return;
    }
    stamps_ = std::move(stamps);
    const auto config = load_config(options_);
    fault_ = config ? "" : config.error().message;
    if (config) {
        spdlog::info("{} has changed: it counts from the next start", options_.file);
    } else {
        spdlog::error("{}; this hub goes on, but would not start again", fault_);
    }
}

Standing ConfigWatch::standing() const {
    return {"configuration", fault_,
            "the file is refused: the hub would not start again; the log says why"};
}

}  // namespace causeway::root
