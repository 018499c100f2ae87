//! The container engine: images, networks, containers, and the runs that own them. The only module that knows
//! the engine's API; other modules see types of this one.
//!
//! * **Images are loaded, not built.** The image of a server is written as the archive that `docker load`
//!   reads, with fixed times and owners, so its id follows from its content alone. Builders put the current
//!   time into an image, which would make a new image of the same binary each time, and they differ between
//!   engines. The tag holds the version and a hash of the content. An image that exists is not made again.
//! * **Each run has a network of its own.** Its subnet is the first of a list that neither the engine nor the
//!   routes of this machine use. Nodes keep their addresses over every restart. Load and observers connect to
//!   them directly, from a runner container if this machine has no route to them.
//! * **Labels name the owner of a container:** the run, the file that the run keeps locked, the process and
//!   the machine. `clean` removes only what has the harness's label and a free lock. An owner that cannot be
//!   checked from here counts as alive. The names are also written to `private/docker.jsonl` before anything
//!   is created. Docker runs have no watchdog: what they leave belongs to the harness alone, and harms nobody
//!   until the next `clean`.
//! * **A run ends when its engine stops.** An engine that is stopped or restarted takes the nodes with it,
//!   which is no fault of a scenario. So a run watches for the end of the engine's event stream. It then ends
//!   as a failure of the harness (exit code 3) and removes what it can.

mod address;
mod connect;
mod container;
mod engine_watch;
mod error;
mod image;
mod image_config;
mod image_tarball;
mod leftovers;
mod limits;

mod locality;
mod network;
mod owner_labels;
mod resource_log;
mod runner;
mod runner_context;
mod runner_image;
mod runner_postgres;
mod sidecar;
mod subnet;

pub use connect::{Engine, EngineInfo};
pub(crate) use container::Extras;
pub use container::{Bind, ContainerPlan, ContainerState, LogStream};
pub use engine_watch::EngineWatch;
pub use error::DockerError;
pub use image::{Image, ImageSource, image_name};
pub use image_config::ImageConfig;
pub(crate) use image_config::StartTrial;
pub use leftovers::LabelledObject;
pub use limits::CpuUse;

pub use owner_labels::{Owner, OwnerState};
pub use resource_log::{CreatedObject, MadeList, made_file};
pub use runner::{RunnerContainer, connect_to_command};
pub use runner_context::RunnerContext;
pub use runner_image::RunnerFiles;
pub use sidecar::{Sidecar, SidecarPlan};
pub use subnet::{Subnet, candidates};
