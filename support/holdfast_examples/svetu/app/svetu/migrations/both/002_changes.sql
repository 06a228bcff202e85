CREATE TABLE sync_outbox (
  seq bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  listing_id bigint NOT NULL,
  written_at timestamptz NOT NULL DEFAULT now()
);
-- Raises a listing's version and queues it for replication, unless the change comes from the copier.
CREATE FUNCTION note_change() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF current_setting('svetu.copying', true) = 'on' THEN
    RETURN NEW;
  END IF;
  IF TG_OP = 'UPDATE' THEN
    -- A deletion is final: its version must exceed that of any concurrent changes in the other backend.
    NEW.version := OLD.version + CASE WHEN NEW.is_deleted THEN 1000000 ELSE 1 END;
    NEW.updated_at := clock_timestamp();
  END IF;
  IF NEW.source_type = 'c2c' THEN
    INSERT INTO sync_outbox (listing_id) VALUES (NEW.id);
  END IF;
  RETURN NEW;
END
$$;
CREATE TRIGGER note_change BEFORE INSERT OR UPDATE ON listings FOR EACH ROW EXECUTE FUNCTION note_change();
