import { useEffect, useState } from "preact/hooks";
import { goToProvider, issuer } from "../hub/provider";
import { signIn, signedOutBecause } from "../hub/session";
import { useStore } from "../store";
import { Card, Form, Notice } from "../ui";
import { Brand } from "./menu";

export function Login() {
  const [provider, setProvider] = useState("");
  useEffect(() => void issuer().then(setProvider, () => setProvider("")), []);
  return (
    <main class="login">
      <h1>
        <Brand />
      </h1>
      <Card>
        <Notice tone="warn">{useStore(signedOutBecause)}</Notice>
        {provider && (
          <div class="provider">
            <Form submit={`Sign in at ${new URL(provider).host}`} run={goToProvider} />
          </div>
        )}
        <Notice tone="warn">
          {!isSecureContext && "This connection is not encrypted, so others on the network can read your token."}
        </Notice>
        <Form
          fields={[{ name: "token", label: "Token", type: "password", required: true }]}
          submit="Sign in"
          run={({ token = "" }) => signIn({ token: token.trim() })}
        />
      </Card>
      <p class="muted">
        An admin makes a token with <code>causeway token create operator</code>. On a new hub, use the one in the file{" "}
        <code>api-token</code> of this node's data directory.
      </p>
    </main>
  );
}
