# SPDX-License-Identifier: Apache-2.0
"""Records that compress as an application's events do."""

import json
import pathlib
import random
import uuid


def json_payloads(folder: pathlib.Path) -> str:
    """A file of 20,000 orders of about 300 bytes, one on each line. It is made on first use."""
    path, chance = folder / "orders.json", random.Random(1)

    def order() -> dict[str, object]:
        return {
            "id": str(uuid.UUID(int=chance.getrandbits(128))),
            "time": 1_800_000_000_000 + chance.randrange(10**8),
            "status": chance.choice(["created", "paid", "shipped", "refunded"]),
            "customer": {"id": chance.randrange(10**6), "email": f"user{chance.randrange(10**6)}@example.com",
                         "country": chance.choice(["BR", "DE", "FR", "IN", "JP", "US"])},
            "items": [{"sku": f"SKU-{chance.randrange(5000):05}", "quantity": chance.randrange(1, 5),
                       "price": chance.randrange(100, 20_000) / 100} for _ in range(chance.randrange(1, 4))],
            "payment": chance.choice(["card", "invoice", "wallet"]),
            "currency": "EUR",
        }

    if not path.exists():
        path.write_text("".join(json.dumps(order(), separators=(",", ":")) + "\n" for _ in range(20_000)))
    return str(path)
