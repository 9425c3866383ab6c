"""The PostgreSQL server that the rule writes to, at an address that the nodes reach from their namespaces."""
import collections
import os
from typing import Self

from rig.postgres import Postgres
from rig.report import Json

TABLE = "readings"


class Readings(Postgres):
    def __init__(self, host: str) -> None:
        """Before the nodes start, because they get the password from the environment."""
        super().__init__()
        self.host = self.options["listen_addresses"] = host
        os.environ.update(self.environment())

    def __enter__(self) -> Self:
        super().__enter__()
        with open(self.folder / "data" / "pg_hba.conf", "a") as rights:
            print(f"host plant causeway {self.host}/16 scram-sha-256", file=rights)
        self.sql(f"SELECT pg_reload_conf(); CREATE TABLE {TABLE} (delivery_id varchar(29) PRIMARY KEY, n bigint)")
        return self

    def declaration(self) -> Json:
        return {"sink": TABLE, "table": TABLE, **self.sink(), "host": self.host}

    def rows(self) -> collections.Counter[int]:
        return collections.Counter(int(number) for number, in self.sql(f"SELECT n FROM {TABLE}"))
