# SPDX-License-Identifier: Apache-2.0
"""Without this file, any installed package named `tests` would hide this folder."""
