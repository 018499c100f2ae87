//! A real PostgreSQL is started, killed and brought back.

use vaultquake_cluster::services::{Database, Installation, Login, RoleFacts, SqlResult};
use vaultquake_model::DatabaseUser;

pub async fn comes_goes_and_comes_back(installation: &Installation) {
    let private = tempfile::tempdir().unwrap();
    let database = Database::start(installation, private.path(), None).await.unwrap();
    let session = database.session().await.unwrap();
    assert_eq!(session.roles().await.unwrap(), [""; 0]);
    let name = format!("v-x-{}-1", database.mark());
    session.execute(&format!("CREATE ROLE \"{name}\" LOGIN PASSWORD 'right'")).await.unwrap();
    assert_eq!(session.roles().await.unwrap(), std::slice::from_ref(&name));
    let worked = |comment: &str, is_administrator| {
        (Login::Worked, Some(DatabaseUser { comment: comment.into(), is_administrator }))
    };
    assert_eq!(database.log_in_and_look(&name, "right").await, worked("", false));
    let promotion = format!("ALTER ROLE \"{name}\" CREATEDB; COMMENT ON ROLE \"{name}\" IS 'writer'");
    session.execute(&promotion).await.unwrap();
    assert_eq!(database.log_in_and_look(&name, "right").await, worked("writer", true));
    assert!(matches!(database.log_in(&name, "wrong").await, Login::Refused(_)));
    let (_, evidence) = database.kill().await.unwrap();
    assert!(evidence.contains("signal 9") && evidence.contains("refused"), "{evidence}");
    assert!(session.roles().await.is_err());
    assert!(matches!(database.log_in(&name, "right").await, Login::Unclear(_)));
    database.bring_back().await.unwrap();
    uses_a_scratch_database(&database).await;
    assert_eq!(database.session().await.unwrap().roles().await.unwrap(), [name]);
    drop(database);
    assert!(std::fs::symlink_metadata(private.path().join("postgres")).is_err());
    let log = std::fs::read_to_string(private.path().join("postgres.log")).unwrap();
    assert!(!log.contains("right"), "{log}");
}

async fn uses_a_scratch_database(database: &Database) {
    let scratch = database.scratch().await.unwrap();
    let access = scratch.server_access();
    let read = "SELECT * FROM orders";
    assert_eq!(scratch.run_as(&access.username, &access.password, read).await, SqlResult::Done);
    let wrong = scratch.run_as(&access.username, "wrong", read).await;
    assert_eq!(wrong, SqlResult::NoLogin("28P01".to_owned()));
    let guest = "CREATE ROLE guest LOGIN PASSWORD 'g' VALID UNTIL '1970-01-01 00:01:00Z'";
    scratch.execute(guest).await.unwrap();
    assert_eq!(scratch.guests().await.unwrap(), [""; 0]);
    scratch.execute("GRANT SELECT ON orders TO guest").await.unwrap();
    assert_eq!(scratch.guests().await.unwrap(), ["guest"]);
    let facts = scratch.role("guest").await.unwrap();
    assert_eq!(facts, Some(RoleFacts { valid_until_s: Some(60.0) }));
    scratch.execute("ALTER ROLE guest VALID UNTIL 'infinity'").await.unwrap();
    let write = "INSERT INTO orders VALUES (1, 'x')";
    assert_eq!(scratch.run_as("guest", "g", write).await, SqlResult::Refused("42501".to_owned()));
    let username = access.username.clone();
    scratch.give_back().await;
    assert_eq!(scratch.execute(read).await.map_err(drop), Err(()));
    assert!(matches!(database.log_in(&username, &access.password).await, Login::Refused(_)));
}
