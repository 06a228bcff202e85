CREATE TABLE sync_outbox (
  seq bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  listing_id bigint NOT NULL,
  written_at timestamptz NOT NULL DEFAULT now()
);
-- Counts the changes of a listing and notes that it is to be copied, unless the change is a copy itself.
CREATE FUNCTION note_change() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  IF current_setting('svetu.copying', true) = 'on' THEN
    RETURN NEW;
  END IF;
  IF TG_OP = 'UPDATE' THEN
    -- A removal is final: it counts more than all changes made on the other side meanwhile.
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
