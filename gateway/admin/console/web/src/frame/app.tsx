// The frame around the views.
import { useErrorBoundary, useLayoutEffect, useRef } from "preact/hooks";
import { moveTo, movedHere, peers, unsaved } from "../hub/failover";
import { messageOf } from "../hub/request";
import { type Session, session } from "../hub/session";
import { trouble } from "../hub/stream";
import { useRoute } from "../route";
import { useStore } from "../store";
import { Notice, Overlays, View } from "../ui";
import { Login } from "./login";
import { Menu } from "./menu";
import { type Entry, offeredGroups } from "./views";

function NodeNotice({ node }: { node: string }) {
  const problem = useStore(trouble);
  const moved = useStore(movedHere);
  const { nodes } = useStore(peers);
  const editing = useStore(unsaved);
  if (problem) {
    return (
      <div class="notice bad head pinned" role="alert">
        <span>
          <b>{problem}</b> What you see may be out of date.{" "}
          {editing ? "Copy your edited rules before you leave this node." : "The console keeps trying."}
        </span>
        <div class="actions">
          {nodes.map(({ name, url }) => (
            <button onClick={() => moveTo(url)}>Go to {name}</button>
          ))}
        </div>
      </div>
    );
  }
  return moved ? (
    <div class="notice warn head" role="status">
      Your node stopped answering, so the console failed over to node {node}.
      {moved === "unanswered" && " Your last change got no answer there, so it may have been done or not."}
      <button onClick={() => movedHere.set("")}>Dismiss</button>
    </div>
  ) : null;
}

function Content({ entry }: { entry?: Entry }) {
  const [problem] = useErrorBoundary((thrown) => reportError(thrown));
  if (problem) {
    return (
      <View title="This view failed">
        <Notice tone="bad">{`${messageOf(problem)}. If the hub was upgraded, load the page again.`}</Notice>
      </View>
    );
  }
  return entry ? (
    <entry.Component />
  ) : (
    <View title="Nothing here">
      <p>There is no such view for your role. Choose one from the menu.</p>
    </View>
  );
}

function Frame({ person }: { person: Session }) {
  const { parts } = useRoute();
  const [root] = parts;
  const place = parts.join("/");
  const entries = offeredGroups().flatMap((group) => group.entries);
  const entry = root ? entries.find(({ roots }) => roots.includes(root)) : entries[0];
  const main = useRef<HTMLElement>(null);
  const enter = () => main.current?.focus({ preventScroll: true });
  useLayoutEffect(() => {
    enter();
    scrollTo(0, 0);
  }, [place]);
  function onKeyDown(event: KeyboardEvent) {
    const search = document.querySelector<HTMLElement>("[role=search] input");
    if (event.key !== "k" || !(event.ctrlKey || event.metaKey) || !search) return;
    event.preventDefault();
    search.focus();
  }
  return (
    <div class="frame" onKeyDown={onKeyDown}>
      <button class="skip" onClick={enter}>
        Skip the menu
      </button>
      <Menu person={person} current={entry} />
      <main ref={main} tabIndex={-1}>
        <NodeNotice node={person.node} />
        <Content key={place} entry={entry} />
      </main>
      <Overlays />
    </div>
  );
}

export function App() {
  const person = useStore(session);
  if (person === undefined)
    return (
      <p class="empty" aria-busy="true">
        Loading…
      </p>
    );
  return person ? <Frame person={person} /> : <Login />;
}
