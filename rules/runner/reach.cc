#include "rules/runner/reach.h"

#include <utility>

#include "rules/sink/real_path.h"

namespace causeway::rules {
namespace {

class Resolver {
public:
    explicit Resolver(const SinkReach& reach) : reach_(reach) {}

    // Effect: `path` is where it leads.
    void read(std::string& path, bool is_sent) {
        path = path_from(reach_.beside, path, false);
        if (path.empty() || (reach_.own_files && !is_sent)) {
            return;
        }
        resolve(path, reach_.secrets_dir, "rules_secrets_dir");
    }
    void write(std::string& path) {
        path = path_from(reach_.beside, path, true);
        resolve(path, reach_.output_dir, "rules_output_dir");
        // Rotating renames it to path.1, and that to path.2: none of them may be the folder.
        const auto data = real_path(reach_.data_dir);
        if (data && data->starts_with(path + ".")) {
            refuse(path + ": its rotated files would have the name of the hub's own folder");
        }
    }
    void read(SecretText& text) {
        if (text.from == SecretText::From::kFile) {
            read(text.text, true);
        } else if (text.from == SecretText::From::kEnv && !reach_.own_files &&
                   !text.text.starts_with(kSinkVariables)) {
            refuse(text.text + ": rules of the API may read variables whose names begin with " +
                   std::string(kSinkVariables));
        }
    }
    // The message is empty: nothing was refused.
    [[nodiscard]] const OutOfReach& fault() const { return fault_; }

private:
    void refuse(std::string why, bool away = false) {
        if (fault_.message.empty()) {
            fault_ = {std::move(why), away};
        } else {
            fault_.away = fault_.away && away;
        }
    }
    void resolve(std::string& path, const std::string& folder, const char* key) {
        auto real = real_path(path);
        const auto data = real_path(reach_.data_dir);
        if (reach_.own_files) {
            if (!real) {
                refuse(real.error().message, true);
            } else if (data && is_below(*real, *data)) {
                refuse(path + ": is in node.data_dir, which is the hub's own");
            }
        } else {
            // One text, whatever is there: who writes rules learns nothing of other files.
            const auto root = folder.empty() ? fail("") : real_path(folder);
            if (!real || !root || !is_below(*real, *root) || (data && is_below(*real, *data))) {
                const bool meant = !folder.empty() && is_below(path, folder) &&
                                   path.find("/..") == std::string::npos;
                refuse(path + ": rules of the API may name files below " + key + " only" +
                           (folder.empty() ? ", and it is not set" : ""),
                       meant && (!real || !root));
            }
        }
        if (real) {
            path = std::move(*real);
        }
    }

    const SinkReach& reach_;
    OutOfReach fault_;
};

}  // namespace

tl::expected<SinkConfig, OutOfReach> within(const SinkReach& reach, SinkConfig sink) {
    Resolver resolver(reach);
    resolver.read(sink.url);
    resolver.read(sink.signature.key);
    for (SinkHeader& header : sink.headers) {
        resolver.read(header.value);
    }
    for (SinkHeader& secret : sink.secrets) {
        resolver.read(secret.value);
    }
    for (std::string* file : {&sink.tls.ca_file, &sink.tls.cert_file, &sink.tls.key_file}) {
        resolver.read(*file, false);
    }
    if (sink.type == ActionKind::kFile) {
        resolver.write(sink.file.path);
    }
    if (!resolver.fault().message.empty()) {
        return tl::unexpected(resolver.fault());
    }
    return sink;
}

std::vector<std::string> files_read(const SinkReach& reach, const SinkConfig& sink) {
    std::vector<std::string> files{sink.tls.ca_file, sink.tls.cert_file, sink.tls.key_file};
    const auto add = [&files](const SecretText& text) {
        if (text.from == SecretText::From::kFile) {
            files.push_back(text.text);
        }
    };
    add(sink.url);
    add(sink.signature.key);
    for (const SinkHeader& header : sink.headers) {
        add(header.value);
    }
    for (const SinkHeader& secret : sink.secrets) {
        add(secret.value);
    }
    std::erase(files, "");
    for (std::string& file : files) {
        file = path_from(reach.beside, file, false);
    }
    return files;
}

}  // namespace causeway::rules
