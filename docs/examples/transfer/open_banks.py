"""Makes the two queues, and the two banks' databases in the current folder."""
import bank

# No retention, no limit on receives and no timeout of transactions: the hub must never give up on money.
for queue in ("credits", "outcomes"):
    bank.call("PUT", queue, retention_s=0, visibility_timeout_s=5, retry_s=[1, 2], check_after_s=3)

for file, accounts in (("payer.db", [("alice", 10_000, False)]), ("payee.db", [("bob", 0, False), ("carol", 0, True)])):
    with bank.books(file) as db:
        db.execute("CREATE TABLE accounts (name TEXT PRIMARY KEY, balance INTEGER, frozen BOOLEAN)")
        db.execute("CREATE TABLE transfers (id TEXT PRIMARY KEY, state TEXT, account TEXT, amount INTEGER)")
        db.executemany("INSERT INTO accounts VALUES (?, ?, ?)", accounts)
