//! Every public path and signature of the library at commit 0e6e1ea, and every struct and variant as a literal. If one is gone
//! or has changed, this file does not compile. `generate-api` wrote the code from that commit.

// Nothing here runs, and it is not written for reading.
#![allow(warnings, clippy::all)]

use vaultquake as v;

include!("api.generated");
