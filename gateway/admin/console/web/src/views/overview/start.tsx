// The guide that leads a new hub to its first device and its first rule.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { useWatch } from "../../hub/hooks";
import { may } from "../../hub/session";
import { Badge, Card, Manual, Sentence } from "../../ui";
import { storage } from "../../ui/storage";
import type { DevicePage } from "../devices/model";

const HIDDEN = "causeway-guide-hidden";

function Step({
  done,
  title,
  to,
  children,
}: {
  done: boolean;
  title: string;
  to: string;
  children: ComponentChildren;
}) {
  return (
    <li>
      <a href={to}>{title}</a> {done && <Badge tone="good">done</Badge>}
      <p class="muted">{children}</p>
    </li>
  );
}

/** It can be hidden, since a hub may be meant to have no registered device or no rule. */
export function FirstSteps({ hasRule, hasClient }: { hasRule: boolean; hasClient: boolean }) {
  const [hidden, setHidden] = useState(!!storage()?.getItem(HIDDEN));
  const offered = !hidden && (may("devices") || may("rules"));
  const devices = useWatch<DevicePage>(offered && "/v1/devices?max=1").data?.devices;
  if (!devices || (devices.length > 0 && hasRule)) return null;
  function hide() {
    storage()?.setItem(HIDDEN, "true");
    setHidden(true);
  }
  return (
    <Card title="First steps" actions={<button onClick={hide}>Hide</button>}>
      <ol class="steps">
        <Step done={devices.length > 0} title="Add a device" to="#/devices">
          Create a product, which says how its devices log in and which topics they may use. Then add a device to it.
        </Step>
        <Step done={hasClient} title="Connect a client" to="#/connect">
          See the hub's addresses, and copy a command that publishes a message.
        </Step>
        <Step done={hasRule} title="Write a rule" to="#/rules/new">
          A rule selects messages with SQL, and sends them to a queue, a stream, a topic or a database.
        </Step>
      </ol>
      <p>
        <Sentence of="To look around first, run `causeway demo`, which simulates a small fleet." />{" "}
        <Manual page="start/tutorial.md">Read the tutorial.</Manual>
      </p>
    </Card>
  );
}
