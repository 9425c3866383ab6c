// Which values of the control group are sealed, and for which places: products, tokens and the
// files of rule versions (docs/formats/sealing.md). Node seals them on their way in and opens them
// on their way out, so its callers see only clear text. Any thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cluster/control/command.h"
#include "core/keyring/keyring.h"

namespace causeway::node {

// Returns the model's agreement on sealing keys, which has no ids if the cluster has never sealed.
[[nodiscard]] keyring::Agreement key_agreement_in(const control::Model& model);
// Returns the command that replaces the agreement of `model`, unless another one does so first.
[[nodiscard]] control::PutDocument put_key_agreement_command(const control::Model& model,
                                                             const keyring::Agreement& agreement);
// Reads DATA/control, also beside a running hub. A file that is missing or damaged has no
// agreement; the start of the node says what is wrong with it.
[[nodiscard]] keyring::Agreement read_stored_key_agreement(const std::string& data_dir);

void seal_secrets(const keyring::Keyring& keys, control::Command& command);
// A value that cannot be opened stays sealed, and its reader then treats it as unreadable.
void unseal_secrets(const keyring::Keyring& keys, control::RuleVersion& rules);
void unseal_secrets(const keyring::Keyring& keys, control::Model& model);
[[nodiscard]] std::shared_ptr<const control::Documents> with_unsealed_secrets(
    const keyring::Keyring& keys, std::shared_ptr<const control::Documents> documents);

// Returns the commands that store again what `stored` does not hold under the agreed key. They are
// in the clear, for Node::propose(). The error names a value that cannot be opened.
Result<std::vector<control::Command>> commands_to_reseal_secrets(const keyring::Keyring& keys,
                                                                 const control::Model& stored);

}  // namespace causeway::node
