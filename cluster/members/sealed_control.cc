#include "cluster/members/sealed_control.h"

#include <fstream>
#include <sstream>
#include <utility>

#include "cluster/control/machine.h"
#include "cluster/members/control_image.h"

namespace causeway::node {
namespace {

constexpr const char* kAgreementKind = "sealing";
constexpr const char* kAgreementName = "keys";

bool kind_holds_secrets(std::string_view kind) { return kind == "product" || kind == "token"; }

std::string place_of_document(const std::string& kind, const std::string& name) {
    return "document " + kind + " " + name;
}

std::string place_of_rule_file(std::uint64_t version, const control::RuleFile& file) {
    return "rules " + std::to_string(version) + " " + file.name;
}

void seal_rule_files(const keyring::Keyring& keys, std::uint64_t version,
                     std::vector<control::RuleFile>& files) {
    for (control::RuleFile& file : files) {
        file.text = keys.seal(place_of_rule_file(version, file), file.text);
    }
}

// Updates `opened` from the decrypted form of `before` to the decrypted form of `stored`.
void open_changes(const keyring::Keyring& keys, const control::Documents& before,
                  const control::Documents& stored, control::Documents& opened) {
    for (const auto& key : stored.keys_changed_since(before)) {
        if (const auto found = stored.find(key); found == stored.end()) {
            opened.erase(key);
        } else if (control::Document& document = opened[key] = found->second;
                   keyring::is_sealed(document.text)) {
            keys.open(place_of_document(document.kind, document.name), document.text);
        }
    }
}

}  // namespace

keyring::Agreement key_agreement_in(const control::Model& model) {
    const auto found = model.documents.find({kAgreementKind, kAgreementName});
    return found == model.documents.end() ? keyring::Agreement{}
                                          : keyring::agreement_of(found->second.text);
}

control::PutDocument put_key_agreement_command(const control::Model& model,
                                               const keyring::Agreement& agreement) {
    const auto found = model.documents.find({kAgreementKind, kAgreementName});
    return {kAgreementKind, kAgreementName,
            found == model.documents.end() ? 0 : found->second.revision, to_text(agreement)};
}

keyring::Agreement read_stored_key_agreement(const std::string& data_dir) {
    std::ostringstream bytes;
    bytes << std::ifstream(data_dir + "/control", std::ios::binary).rdbuf();
    const auto image = decode_control_image(bytes.str());
    control::Machine machine;
    return image && machine.restore(image->state) ? key_agreement_in(machine.model())
                                                  : keyring::Agreement{};
}

void seal_secrets(const keyring::Keyring& keys, control::Command& command) {
    if (auto* put = std::get_if<control::PutDocument>(&command);
        put != nullptr && kind_holds_secrets(put->kind)) {
        put->text = keys.seal_within(control::kDocumentBytesMax,
                                     place_of_document(put->kind, put->name), put->text);
    } else if (auto* added = std::get_if<control::PutRules>(&command)) {
        seal_rule_files(keys, added->rules.version, added->rules.files);
    } else if (auto* again = std::get_if<control::ResealRules>(&command)) {
        seal_rule_files(keys, again->version, again->files);
    }
}

void unseal_secrets(const keyring::Keyring& keys, control::RuleVersion& rules) {
    for (control::RuleFile& file : rules.files) {
        keys.open(place_of_rule_file(rules.version, file), file.text);
    }
}

void unseal_secrets(const keyring::Keyring& keys, control::Model& model) {
    const control::Documents stored = std::exchange(model.documents, {});
    open_changes(keys, {}, stored, model.documents);
    for (control::RuleVersion& rules : model.rules) {
        unseal_secrets(keys, rules);
    }
}

std::shared_ptr<const control::Documents> with_unsealed_secrets(
    const keyring::Keyring& keys, std::shared_ptr<const control::Documents> documents) {
    // All watchers on a loop ask at every change, so the thread keeps its last answer.
    struct Last {
        std::vector<std::string> key_ids;
        std::shared_ptr<const control::Documents> stored = std::make_shared<control::Documents>();
        std::shared_ptr<const control::Documents> opened = stored;
    };
    thread_local Last last;
    if (auto key_ids = keys.given(); key_ids != last.key_ids) {
        last = Last{std::move(key_ids)};
    }
    if (documents != last.stored) {
        auto opened = std::make_shared<control::Documents>(*last.opened);
        open_changes(keys, *last.stored, *documents, *opened);
        last.stored = std::move(documents);
        last.opened = std::move(opened);
    }
    return last.opened;
}

Result<std::vector<control::Command>> commands_to_reseal_secrets(const keyring::Keyring& keys,
                                                                 const control::Model& stored) {
    const std::string agreed = keys.agreement().key();
    std::vector<control::Command> commands;
    for (const auto& [key, document] : stored.documents) {
        if (!kind_holds_secrets(document.kind) || keyring::key_id_of(document.text) == agreed) {
            continue;
        }
        control::PutDocument put{document.kind, document.name, document.revision, document.text};
        if (!keys.open(place_of_document(put.kind, put.name), put.text)) {
            return fail(put.kind + " " + put.name + " cannot be opened: delete it");
        }
        commands.emplace_back(std::move(put));
    }
    for (const control::RuleVersion& rules : stored.rules) {
        control::ResealRules again{rules.version, rules.files};
        bool stale = false;
        for (control::RuleFile& file : again.files) {
            stale = stale || keyring::key_id_of(file.text) != agreed;
            if (!keys.open(place_of_rule_file(rules.version, file), file.text)) {
                return fail("version " + std::to_string(rules.version) +
                            " of the rules cannot be opened: put new versions until it is dropped");
            }
        }
        if (stale) {
            commands.emplace_back(std::move(again));
        }
    }
    return commands;
}

}  // namespace causeway::node
