import { useEffect, useState } from "preact/hooks";
import { peers } from "../hub/failover";
import { useWatch } from "../hub/hooks";
import { lookForManual } from "../hub/manual";
import { messageOf } from "../hub/request";
import { type Session, may, signOut } from "../hub/session";
import { useStore } from "../store";
import { Badge, Manual, Text, tell } from "../ui";
import { switchTheme, theme } from "../ui/theme";
import type { AlarmList } from "../views/alarms";
import { storage } from "../ui/storage";
import { type Entry, offeredGroups } from "./views";

export function Brand() {
  return (
    <span class="brand">
      <img src="console/icon.svg" alt="" width={24} height={24} />
      Causeway
    </span>
  );
}

function leave(): void {
  storage("session")?.clear(); // the edits of forms
  signOut().catch((problem) => tell(messageOf(problem)));
}

export function Menu({ person, current }: { person: Session; current?: Entry }) {
  const [open, setOpen] = useState(false);
  useEffect(lookForManual, []);
  const others = useStore(peers)
    .nodes.map(({ name }) => name)
    .join(", ");
  const listed = useWatch<AlarmList>(may("read") && "/v1/alarms").data?.alarms ?? [];
  const alarms = listed.filter((alarm) => !alarm.silence);
  const raised = alarms[0] && <Badge tone={alarms[0].severity === "critical" ? "bad" : "warn"}>{alarms.length}</Badge>;
  return (
    <header class={open ? "menu open" : "menu"}>
      <div class="head">
        <Brand />
        <button class="opener" aria-expanded={open} onClick={() => setOpen(!open)}>
          Menu {raised}
        </button>
      </div>
      <nav aria-label="Views">
        {offeredGroups().map(({ title, entries }) => (
          <div role="group" aria-label={title}>
            <small aria-hidden>{title}</small>
            {entries.map((entry) => (
              <a href={`#/${entry.roots[0]}`} aria-current={entry === current && "page"} onClick={() => setOpen(false)}>
                {entry.label} {entry.label === "Alarms" && raised}
              </a>
            ))}
          </div>
        ))}
      </nav>
      <div class="person">
        <small>
          <Text of={person.who} />
          <br />
          {person.role} on node <Text of={person.node} />
          <br />
          {others && <Text of={`Failover to ${others}`} max={60} />}
        </small>
        <div class="actions">
          <button onClick={switchTheme}>{useStore(theme) === "dark" ? "Light" : "Dark"}</button>
          {person.by === "cookie" && <button onClick={leave}>Sign out</button>}
        </div>
        <div class="actions links">
          <Manual page="">Manual</Manual>
          <a href="console/licenses.txt">Licenses</a>
        </div>
      </div>
    </header>
  );
}
