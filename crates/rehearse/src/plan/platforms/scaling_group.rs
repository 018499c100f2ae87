//! An auto scaling group of AWS that Terraform manages. Its machines have no lasting names, so the shell
//! looks them up.
//!
//! Terraform changes only the launch template. An apply that also changed the group would start its instance
//! refresh.

use super::setting::path_word;
use super::{Action, Commands, Node, REMOVE_PEER, Setting, Side, as_server_over};
use crate::plan::script::{function, if_then, in_turn};
use vaultquake_model::rehearsal::platform::ScalingGroup;

/// Each of these can end a machine.
const PROCESSES: &str = "AlarmNotification AZRebalance InstanceRefresh ReplaceUnhealthy ScheduledActions";
const MACHINE_STARTS_S: u64 = 900;

const FUNCTIONS: [&str; 7] = [
    r#"nodes() { machines | cut -f1; }"#,
    r#"runs() { [ "$(nodes | wc -l)" -eq "$1" ]; }"#,
    r#"down() { [ -z "$(status "$1")" ]; }"#,
    r#"raft_id() {
  on "$(leader)" operator raft list-peers |
    awk -v address="$1:" -v name="ip-${1//./-}." 'index($2, address) == 1 || index($2, name) == 1 { print $1 }' | grep .
}"#,
    REMOVE_PEER,
    // A machine from the fullest zone comes first. Otherwise the group would later end a voter to even them
    // out.
    r#"by_zone() {
  machines | awk '{ address[NR] = $1; zone[NR] = $3; count[$3]++ }
    END { for (row = 1; row <= NR; row++) print count[zone[row]], address[row] }' | sort -snrk1,1 | cut -d' ' -f2
}"#,
    r#"next_with() {
  local node
  for node in $(by_zone); do has "$node" "version:$1" && ! has "$node" is_self:true && echo "$node" && return; done
  leads "$1" && leader
}"#,
];

pub struct Group<'s> {
    pub setting: &'s Setting<'s>,
    pub group: &'s ScalingGroup,
}

impl Group<'_> {
    fn name(&self) -> String {
        self.setting.variables.known_or(
            self.group.name.as_deref(),
            "GROUP",
            "The name of the auto scaling group",
        )
    }

    fn aws(&self, arguments: &str) -> String {
        format!(
            "aws --region {} {arguments}",
            self.setting.variables.word("REGION", "The region of the group")
        )
    }

    fn terraform(&self, arguments: &str) -> String {
        match &self.group.root {
            Some(root) => format!("terraform -chdir={} {arguments}", path_word(root)),
            None => {
                let meaning = "The command that runs Terraform for this group, without its arguments";
                format!("{} {arguments}", self.setting.variables.words("TERRAFORM", meaning))
            }
        }
    }

    fn size(&self) -> usize {
        self.setting.nodes.len()
    }

    /// Prints a part of the group's description.
    fn describe(&self, query: &str) -> String {
        self.aws(&format!(
            "autoscaling describe-auto-scaling-groups --auto-scaling-group-names {} \\\n  \
             --query 'AutoScalingGroups[0].{query}' --output text",
            self.name()
        ))
    }

    /// A group that names `$Latest` or `$Default` follows by itself, and Terraform would see a number as a
    /// change.
    fn follow_template(&self) -> String {
        let versions = self.aws(
            "ec2 describe-launch-templates --launch-template-ids \"$id\" \\\n  \
             --query 'LaunchTemplates[0].[LatestVersionNumber,DefaultVersionNumber]' --output text",
        );
        let body = format!(
            r#"local id version latest default
read -r id version < <({}) &&
  read -r latest default < <({versions}) || return
case $version in
  '$Latest') ;;
  '$Default') [ "$default" = "$latest" ] || {{ echo "Make version $latest the default of the template."; return 1; }};;
  *) group update-auto-scaling-group --launch-template "LaunchTemplateId=$id,Version=$latest";;
esac"#,
            self.describe("LaunchTemplate.[LaunchTemplateId,Version]")
        );
        function("follow_template", [body])
    }

    /// `hold_group` and `free_group`. A file keeps the processes that the team had suspended before, because
    /// the shell may be lost.
    fn hold_and_free(&self) -> [String; 2] {
        let file = format!("suspended-before-{}.txt", self.setting.snapshot_prefix());
        let hold = format!(
            "[ -e {file} ] || {{ {} >{file}.part && mv {file}.part {file}; }} &&\n  \
             group suspend-processes --scaling-processes {PROCESSES}",
            self.describe("SuspendedProcesses[].ProcessName")
        );
        let free = format!(
            r#"local process zone counts
[ -e {file} ] || return 0
counts=$(for zone in $({}); do machines | cut -f3 | grep -cx "$zone"; done | sort -n)
grep -qw AZRebalance {file} || [ $(($(tail -n 1 <<<"$counts") - $(head -n 1 <<<"$counts"))) -le 1 ] ||
  {{ echo 'The zones are uneven, so the group would end a voter. Replace a machine of the fullest zone first.'; return 1; }}
for process in {PROCESSES}; do
  grep -qw $process {file} || group resume-processes --scaling-processes $process || return
done
rm {file}"#,
            self.describe("AvailabilityZones")
        );
        [function("hold_group", [hold]), function("free_group", [free])]
    }

    fn add_machine(&self) -> String {
        let steps = [
            format!("group set-desired-capacity --desired-capacity {}", self.size() + 1),
            format!("within {MACHINE_STARTS_S} runs {}", self.size() + 1),
            "node=$(nodes | tail -n 1)".to_owned(),
            format!("within {MACHINE_STARTS_S} has \"$node\" \"version:$1\""),
        ];
        function("add_machine", [in_turn(steps)])
    }

    fn terminate(&self) -> String {
        let end = self.aws(
            "autoscaling terminate-instance-in-auto-scaling-group --should-decrement-desired-capacity \\\n  \
             --instance-id \"$(machines | awk -v address=\"$1\" '$1 == address { print $2 }')\"",
        );
        function("terminate", [end])
    }
}

impl Commands for Group<'_> {
    fn target(&self, _node: &Node) -> String {
        "\"$node\"".to_owned()
    }

    fn looks_nodes_up(&self) -> bool {
        true
    }

    fn functions(&self) -> Vec<String> {
        let group =
            self.aws(&format!("autoscaling \"$1\" --auto-scaling-group-name {} \"${{@:2}}\"", self.name()));
        let machines = self.aws(&format!(
            "ec2 describe-instances --output text \\\n  --filters Name=tag:aws:autoscaling:groupName,Values={} \
             Name=instance-state-name,Values=running \\\n  --query 'sort_by(Reservations[].Instances[], &LaunchTime)[].[PrivateIpAddress,InstanceId,Placement.AvailabilityZone]'",
            self.name()
        ));
        let mut functions = vec![
            "export AWS_PAGER=".to_owned(),
            function("group", [group]),
            function("machines", [machines]),
            self.setting.send_from_here(&self.setting.address_at("$1")),
        ];
        functions.extend(FUNCTIONS.map(str::to_owned));
        functions.extend([self.follow_template(), self.add_machine(), self.terminate()]);
        functions.extend(self.hold_and_free());
        functions
    }

    fn as_server(&self) -> String {
        let meaning =
            "A command that takes the address of a machine and a line for its shell, such as ssh -l admin";
        as_server_over(&format!("{} \"$1\"", self.setting.variables.words("REMOTE_SHELL", meaning)))
    }

    fn peer_address(&self, _node: &Node) -> String {
        self.setting.address_at("\"$(leader)\"")
    }

    fn preconditions(&self) -> Vec<String> {
        vec![self.terraform("version"), "within 0 raft_id \"$(leader)\"".to_owned()]
    }

    fn set_version(&self, side: Side) -> Action {
        let by_operator =
            || vec![self.setting.own_command("SET", side, "changes your files to {}, and applies nothing")];
        let meaning = "The address of the launch template in Terraform";
        let template = self.setting.variables.known_or(self.group.template.as_deref(), "TEMPLATE", meaning);
        let mut lines = vec!["hold_group".to_owned()];
        lines.extend(self.setting.edit_files(side).unwrap_or_else(by_operator));
        lines.extend([
            self.terraform(&format!("apply -target={template}")),
            "follow_template".to_owned(),
            format!("group update-auto-scaling-group --max-size {}", self.size() + 1),
        ]);
        if side == Side::New {
            let protect = "group set-instance-protection --protected-from-scale-in --instance-ids $(machines | cut -f2)";
            lines.push(protect.to_owned());
        }
        let text = "This stops the group from replacing machines by itself, gives it the new template, and makes room for \
                    one more machine. Approve Terraform's plan only if it changes nothing but the launch template.";
        Action::new(text, lines)
    }

    fn restart(&self, _node: &Node, _side: Side, _pause: Option<String>) -> Vec<String> {
        Vec::new()
    }

    fn add(&self, node: &Node) -> (Action, String) {
        (Action::new("", vec![format!("add_machine {}", self.setting.version(Side::New))]), self.target(node))
    }

    fn retire(&self, _node: &Node, side: Side) -> Vec<String> {
        let wait = self.setting.wait_s;
        vec![
            format!("node=$(next_with {})", self.setting.version(side)),
            "id=$(raft_id \"$node\")".to_owned(),
            "terminate \"$node\"".to_owned(),
            format!("within {MACHINE_STARTS_S} down \"$node\""),
            format!("within {wait} remove_peer \"$id\""),
        ]
    }

    fn undo_replacement(&self) -> Action {
        let more = self.size() + 1;
        let mut lines = self.set_version(Side::Old).lines;
        let join = format!("join_to \"$node\" {}", self.peer_address(&self.setting.nodes[0]));
        let old = self.setting.version(Side::Old);
        lines.push(format!("if ! runs {more}; then add_machine {old} && {join} && unseal \"$node\"; fi"));
        lines.push(format!("within {} healthy {more}", self.setting.wait_s));
        lines.extend(self.retire(&self.setting.nodes[0], Side::New));
        let was_last = format!("! next_with {}", self.setting.version(Side::New));
        lines.push(if_then(&was_last, self.finish(Side::Old).lines));
        let text = "This sets the template back, and replaces one new machine by an old one. Repeat it for each new \
                    machine, and the last time frees the group again. End one that has never joined with \
                    `terminate \"$node\"` first.";
        Action::new(text, lines)
    }

    fn finish(&self, _side: Side) -> Action {
        let size = self.size() as u32;
        let min = self.group.min_size.unwrap_or(size);
        let max = self.group.max_size.unwrap_or(size);
        let lines = vec![
            format!("group update-auto-scaling-group --min-size {min} --max-size {max}"),
            "free_group".to_owned(),
            self.terraform("plan -detailed-exitcode"),
        ];
        let text = "Terraform must find no difference. If it would change the group's `launch_template`, its next apply \
                    could replace every machine.";
        Action::new(text, lines)
    }

    fn prepare_way_back(&self) -> Action {
        let text = "This sets the template back. The machines leave the group and are stopped, so they keep their stores.";
        Action::new(text, self.set_version(Side::Old).lines)
    }

    /// The one machine may be that of an earlier attempt.
    fn require_stopped(&self) -> Vec<String> {
        vec!["{ runs 0 || within 0 runs 1; }".to_owned()]
    }

    fn stop_all(&self) -> Vec<String> {
        let members = self.describe("Instances[].InstanceId");
        let leave = [
            self.aws("ec2 stop-instances --instance-ids $upgraded"),
            self.aws("ec2 wait instance-stopped --instance-ids $upgraded"),
            "group detach-instances --should-decrement-desired-capacity --instance-ids $upgraded".to_owned(),
        ];
        vec![
            format!("upgraded=$({members})"),
            "group update-auto-scaling-group --min-size 0".to_owned(),
            if_then("[ -n \"$upgraded\" ]", leave),
        ]
    }

    fn put_stores_aside(&self) -> Option<Vec<String>> {
        None
    }

    fn close_to_clients(&self) -> Vec<String> {
        let meaning = "A command that keeps all clients from the nodes, such as one that closes the balancer";
        vec![self.setting.variables.command("CLOSE", meaning)]
    }

    fn open_to_clients(&self) -> Vec<String> {
        vec![self.setting.variables.command("OPEN", "A command that lets the clients in again")]
    }

    fn start_alone(&self) -> (Vec<String>, String) {
        let lines = vec![
            "group set-desired-capacity --desired-capacity 1".to_owned(),
            format!("within {MACHINE_STARTS_S} runs 1"),
            "first=$(nodes)".to_owned(),
            format!("within {MACHINE_STARTS_S} has \"$first\" initialized:false"),
        ];
        (lines, "\"$first\"".to_owned())
    }

    fn stop_alone(&self) -> Vec<String> {
        vec![
            "within 0 runs 1".to_owned(),
            "first=$(nodes)".to_owned(),
            self.aws("ec2 reboot-instances --instance-ids $(machines | cut -f2)"),
            format!("within {MACHINE_STARTS_S} down \"$first\""),
        ]
    }

    fn start_all(&self) -> Vec<String> {
        vec![
            format!("group set-desired-capacity --desired-capacity {}", self.size()),
            format!("within {MACHINE_STARTS_S} runs {}", self.size()),
        ]
    }

    fn for_each(&self, _nodes: &[Node], command: &dyn Fn(&str) -> String) -> Vec<String> {
        vec![format!("(for node in $(nodes); do {} || exit; done)", command("\"$node\""))]
    }

    fn log(&self) -> String {
        "on its machine, or with `aws ec2 get-console-output`".to_owned()
    }

    fn warning(&self) -> String {
        "Never run `terraform apply` without `-target` during the upgrade, and start no instance refresh. The group \
         would replace machines in any order, and leave them as dead voters until the quorum is lost."
            .to_owned()
    }

    fn untried(&self) -> Vec<String> {
        vec![
            "No line with `aws` or `terraform` was ever run on a cloud, and the shell must reach the private \
             addresses of the machines. Try the steps on a test group first."
                .to_owned(),
        ]
    }
}
