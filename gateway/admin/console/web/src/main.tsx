// Starts the console. A browser that is too old keeps the message of index.html.
import { render } from "preact";
import { App } from "./frame/app";
import { takeHandover } from "./hub/failover";
import { returnFromProvider } from "./hub/provider";
import { resume } from "./hub/session";

if ("HTMLDialogElement" in window && "adoptedStyleSheets" in document && CSS.supports("container-type: size")) {
  document.body.replaceChildren();
  if (!returnFromProvider()) void resume(takeHandover());
  render(<App />, document.body);
}
