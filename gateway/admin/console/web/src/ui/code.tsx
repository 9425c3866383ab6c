// The editor as a component, and the checking of its text.
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Editor, Options, Place } from "../editor/editor";
import type { Answer } from "../hub/hooks";
import type { Refusal } from "../hub/request";
import { Notice } from "./layout";

const PAUSE_MS = 400;

/** `text` is only what it begins with. For another text, give it another key. */
export function Code(props: Options & { faults: Place[]; cursor?: Place }) {
  const host = useRef<HTMLDivElement>(null);
  const latest = useRef(props);
  latest.current = props;
  const [editor, setEditor] = useState<Editor | null>(null);
  const [failed, setFailed] = useState(false);
  useEffect(() => {
    let made: Editor | undefined;
    import("../editor/editor").then(
      (bundle) => {
        if (!host.current) return;
        made = bundle.mount(host.current, { ...latest.current, onChange: (text) => latest.current.onChange(text) });
        setEditor(made);
      },
      () => setFailed(true),
    );
    return () => made?.destroy();
  }, []);
  useEffect(() => editor?.underline(props.faults), [editor, JSON.stringify(props.faults)]);
  useLayoutEffect(() => props.cursor && editor?.jump(props.cursor), [editor, props.cursor]);
  return failed ? (
    <Notice tone="bad">The editor could not be fetched. Load the page again.</Notice>
  ) : (
    <div ref={host} class="editor" aria-busy={!editor} />
  );
}

/** What `ask` answers for `input`, once the typing has paused. */
export function useChecked<I, T>(input: I, ask: (input: I) => Promise<T>): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T>>({});
  useEffect(() => {
    let wanted = true;
    setAnswer({});
    const timer = setTimeout(
      () =>
        ask(input).then(
          (data) => wanted && setAnswer({ data }),
          (error: Refusal) => wanted && setAnswer({ error }),
        ),
      PAUSE_MS,
    );
    return () => {
      wanted = false;
      clearTimeout(timer);
    };
  }, [input]);
  return answer;
}
