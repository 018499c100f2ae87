//! `vaultquake validate`.

use crate::cli::args::ValidateArgs;
use vaultquake_driver::exit::Exit;

pub fn validate(args: &ValidateArgs) -> Exit {
    vaultquake_driver::validate::validate(&args.paths, args.seed, args.date, args.shard)
}
