import { useState } from "preact/hooks";
import { withValue } from "../../text/json";
import { Switch, failed, show } from "../../ui";
import { activateEntry } from "./entries";

/** Enables or disables a rule at once, by a new version. */
export function RuleSwitch({ id, enabled }: { id: string; enabled: boolean }) {
  const [busy, setBusy] = useState(false);
  async function flip() {
    if (busy) return;
    setBusy(true);
    const outcome = await activateEntry({
      kind: "id",
      name: id,
      edit: (text = "") => withValue(text, ["enabled"], enabled ? false : undefined),
      comment: `${enabled ? "Disable" : "Enable"} the rule ${id}`,
    }).catch(failed);
    show(outcome);
    setBusy(false);
  }
  return <Switch label={`Rule ${id} is enabled`} on={enabled} busy={busy} flip={flip} />;
}
